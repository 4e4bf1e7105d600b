// Installs a version of nats-server or the NATS CLI, and prints its path as the last line. A test runs this script if it
// needs a program that the runner has not provided.
import versions from '../versions.json' with { type: 'json' };
import { getNatsCli, getNatsServer, getOldNatsCli } from './nats.mjs';

const [name, version = ''] = process.argv.slice(2);
const getCli = version === versions.natsCliOld ? getOldNatsCli : getNatsCli;
console.log(await (name === 'nats-server' ? getNatsServer(version) : getCli()));
