// npm run pictures: takes the README screenshots in a real VS Code with a real cluster, and renders the extension icon.
import { launch } from './launch.mjs';

await launch('longRuns/pictures.mjs');
