// npm run pictures: takes the pictures of the README in a real VS Code on a real cluster, and draws the extension's icon.
import { launch } from './launch.mjs';

await launch('testRun/pictures.mjs');
