// Exports the set in the first argument into the folder in the second. The command-line tool has no such command.
import { exportTgz } from '../../src/engine/jobs/restore/extract/exportTgz';
import { finishRun } from '../support/engine/engineRun';

const [source = '', target = ''] = process.argv.slice(2);
const request = { source, target, parallel: 2 };
void finishRun((ctx) => exportTgz(request, ctx)).then(({ result }) => console.log(JSON.stringify(result)));
