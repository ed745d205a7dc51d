// The SDK's bundler options, shared by the `ringkv` and `ringkv-client` packages.

/**
 * Left external, because applications may share them. Smaller libraries are bundled and
 * tree-shaken.
 */
export const CLIENT_DEPENDENCIES = ['@grpc/grpc-js', 'protobufjs']

export const CLIENT_BUNDLE = {
  entryPoints: ['src/client/index.ts'],
  bundle: true,
  external: CLIENT_DEPENDENCIES,
  platform: 'node',
  target: 'node20',
  logLevel: 'warning',
}
