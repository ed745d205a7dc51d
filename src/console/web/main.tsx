/** The entry point of the console in the browser. */
import { render } from 'preact'
import 'uplot/dist/uPlot.min.css'
import { App } from './app.tsx'
import './styles/theme.css'
import './styles/shell.css'
import './styles/parts.css'
import './styles/overview.css'
import './styles/ring.css'
import './styles/data.css'

render(<App />, document.getElementById('app')!)
