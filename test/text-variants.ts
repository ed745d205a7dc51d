/** The encodings and line endings with which editors and operating systems save the same text. */

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

export const ENCODINGS: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a byte order mark': (text) => Buffer.from(`\ufeff${text}`),
  'UTF-8 with CR LF': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'UTF-8 with CR': (text) => Buffer.from(text.replaceAll('\n', '\r')),
  'UTF-8 without a last line end': (text) => Buffer.from(text.trimEnd()),
  'UTF-16LE with CR LF': (text) => utf16(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'UTF-16BE': (text) => utf16(`\ufeff${text}`).swap16(),
  'UTF-16LE without a mark': utf16,
  'UTF-16BE without a mark': (text) => utf16(text).swap16(),
}
