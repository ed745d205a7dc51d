/**
 * Escapes untrusted text for terminals. Keys, values and names come from other users, and a control
 * character in them could clear the screen or forge a line of output. Each control character is
 * written as its UTF-8 bytes, such as `\x1b`. Printable key names use the same form (ids.ts).
 */

/**
 * Controls, line separators, and the marks, embeddings and isolates that change the reading
 * direction.
 */
const UNSAFE = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g

/** Escapes `text` so that it prints safely on one line. */
export function printable(text: string): string {
  return text.replace(UNSAFE, escapedText)
}

/** Like `printable`, but preserves line feeds and tabs. */
export function printableLines(text: string): string {
  return text.replace(UNSAFE, (unsafe) =>
    unsafe === '\n' || unsafe === '\t' ? unsafe : escapedText(unsafe),
  )
}

/**
 * Returns equivalent JSON that is safe to print. Line feeds are preserved: they occur only between
 * JSON tokens.
 */
export function printableJson(json: string): string {
  return json.replace(UNSAFE, (unsafe) =>
    unsafe === '\n' ? unsafe : `\\u${unsafe.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** Quotes and escapes `text` so that it prints safely. */
export function quoted(text: string): string {
  return printableJson(JSON.stringify(text))
}

/** `\xHH` for every byte. */
export function escapedBytes(bytes: Buffer): string {
  return bytes.toString('hex').replace(/../g, '\\x$&')
}

function escapedText(text: string): string {
  return escapedBytes(Buffer.from(text, 'utf8'))
}
