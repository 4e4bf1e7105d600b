/** Every worker thread loads this file before its own code. See {@link withFault}. */
import { interceptFiles } from './files';
import { interceptSockets } from './sockets';
import { interceptWorkers } from './workers';

interceptFiles();
interceptSockets();
interceptWorkers();
