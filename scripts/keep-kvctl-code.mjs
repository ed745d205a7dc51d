// Runs kvctl and saves V8's code cache in dist/. The build runs this script.
const { loadBundle } = await import(new URL('../dist/cli/kvctl/bundle.js', import.meta.url))
await loadBundle(true).main()
