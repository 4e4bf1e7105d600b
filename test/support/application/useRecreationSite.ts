import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withClient } from '../streams/sampleStreams';
import { useSwapSite } from './useSwapSite';

export type Fields = Record<string, unknown>;

/** Like `useSwapSite`, with a folder of configuration files for ORDERS and its consumer `worker`. */
export function useRecreationSite(version: string, replicas: number, serverConfig?: string) {
  const site = useSwapSite(version, replicas, serverConfig);
  const { files } = site;
  const readWorker = () => withClient(site.url(), (_, jsm) => jsm.consumers.info('ORDERS', 'worker'));
  return {
    ...site,
    readWorker,
    command: () => ['apply', files(), '--update-streams', '--recreate'],

    /** Writes the live configurations with some fields changed. */
    async edit({ stream = {}, consumer = {} }: { stream?: Fields; consumer?: Fields }) {
      const write = (name: string, config: object) => writeFileSync(join(files(), name), JSON.stringify(config));
      mkdirSync(files(), { recursive: true });
      write('stream_ORDERS.json', { ...(await site.readInfo()).config, ...stream });
      write('stream_ORDERS_consumer_worker.json', { ...(await readWorker()).config, ...consumer });
    },
  };
}
