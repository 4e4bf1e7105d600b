import { join } from 'node:path';
import { root } from '../launch.mjs';

/** Log of the served VS Code that runs a module in its extension host. The test runner names one for each process. */
export const logFile = join(root, 'test-results', `${process.env['JETSTREAM_TEST_LOG_NAME'] ?? 'served-vscode'}.log`);
