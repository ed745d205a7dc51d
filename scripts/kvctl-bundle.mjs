// What the build does to kvctl's bundle so that it starts quickly.

/** Modules that most commands import but never call. */
const RARELY_CALLED = /^(?:zod|(?:node:)?(?:child_process|dns|readline\/promises|v8|zlib))$/

/** Loads each of those modules when one of its exports is first read. */
export const lazyModules = {
  name: 'lazy-modules',
  setup(build) {
    const namespace = 'lazy'
    build.onResolve({ filter: RARELY_CALLED }, async ({ path, resolveDir, pluginData }) => {
      if (pluginData === namespace) return undefined
      const options = { kind: 'import-statement', resolveDir, pluginData: namespace }
      return { path: (await build.resolve(path, options)).path, namespace }
    })
    // An import copies the module's own properties, and keeps its prototype.
    build.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `module.exports = Object.create(
        new Proxy({}, { get: (_, name) => require(${JSON.stringify(path)})[name] }))`,
      resolveDir: '.',
      pluginData: namespace,
    }))
  },
}

/**
 * esbuild escapes other characters everywhere but in regular expressions. A single one would make
 * V8 store the whole source in two bytes per character.
 */
export function asAscii(source) {
  const escape = (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
  return source.replace(/[\u0080-\uffff]/g, escape)
}
