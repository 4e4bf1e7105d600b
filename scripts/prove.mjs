// npm run prove: checks that plans predict server behavior on more setups than CI covers: versions between the pinned
// ones, leaf nodes and clusters. --grep TEXT runs only the setups whose name contains the text.
import { launch } from './launch.mjs';

await launch('longRuns/prove.mjs');
