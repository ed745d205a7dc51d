// How the SDK is bundled, for the `ringkv` package and for `ringkv-client` alike.

/** Applications may share these with the SDK. Smaller libraries are bundled, without unused parts. */
export const CLIENT_DEPENDENCIES = ['@grpc/grpc-js', 'protobufjs']

export const CLIENT_BUNDLE = {
  entryPoints: ['src/client/index.ts'],
  bundle: true,
  external: CLIENT_DEPENDENCIES,
  platform: 'node',
  target: 'node20',
  logLevel: 'warning',
}
