// Exports the set in the first argument into the folder in the second. The command-line tool has no such command.
import { join } from 'node:path';
import { exportTgz } from '../../src/engine/jobs/extract/exportTgz';
import { finishRun } from '../support/engine/engineRun';
import { repositoryRoot } from '../support/servers/tools';

const [source = '', target = ''] = process.argv.slice(2);
const request = { source, target, parallel: 2, workerFile: join(repositoryRoot, 'dist', 'worker.js') };
void finishRun(exportTgz(request, new AbortController().signal)).then(({ result }) =>
  console.log(JSON.stringify(result)),
);
