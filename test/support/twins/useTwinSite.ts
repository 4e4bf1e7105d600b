import assert from 'node:assert/strict';
import { useRecreationSite } from '../application/useRecreationSite';
import { mergeCommand } from '../application/useSwapSite';
import { eventually } from '../eventually';
import { moveLeader } from '../streams/moveLeader';
import { deleteStream, withClient } from '../streams/sampleStreams';

export const twinOperations = ['restore', 'merge', 'recreation', 'replace', 'repair'] as const;

/** Like `useRecreationSite`, with the operations after which ORDERS must have all its messages. */
export function useTwinSite(version: string, replicas: number, serverConfig = '') {
  const site = useRecreationSite(version, replicas, serverConfig);
  const connect = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(site.url(), body);
  // A purge would also make the server forget which jobs have failed (`consumer.purge`).
  const deleteLastMessage = () =>
    connect(async (_, jsm) => jsm.streams.deleteMessage('ORDERS', (await site.readInfo()).state.last_seq, false));
  /** Waits for the replicas of ORDERS. Only the logs show a stalled one, on whose server a consumer has no pending messages. */
  async function awaitLoggedCatchUp(logStarts: readonly number[]): Promise<void> {
    const { config, state } = await connect((_, jsm) => jsm.streams.info('ORDERS'));
    if (config.num_replicas === 1 || state.messages === 0) return;
    for (const [index, server] of site.servers().entries())
      await eventually(() =>
        assert.match(server.log().slice(logStarts[index]), /Catchup for stream '.* > ORDERS' complete/),
      );
  }

  return {
    ...site,
    connect,

    /**
     * Backs up ORDERS, causes the loss that an operation undoes, and runs it. Returns its plan and its result.
     *
     * @param redeclare Creates the lost stream again before a repair, as an application does.
     */
    async undergo(operation: (typeof twinOperations)[number], redeclare?: () => Promise<void>): Promise<string> {
      if (operation === 'recreation') await site.edit({ consumer: { max_waiting: 7 } });
      else await site.tool.run(0, 'backup', '--stream', 'ORDERS', ...site.target());
      if (operation === 'merge') await deleteLastMessage();
      if (operation === 'restore' || operation === 'repair') await deleteStream(site.url(), 'ORDERS');
      if (operation === 'repair') await redeclare?.();
      const commands = {
        restore: ['restore'],
        merge: mergeCommand,
        recreation: site.command(),
        replace: ['restore', '--existing', 'replace'],
        repair: ['repair'],
      };
      const logStarts = site.servers().map((server) => server.log().length);
      const { out, log } = await site.run(0, ...commands[operation], '--verbose');
      if (operation === 'restore') await awaitLoggedCatchUp(logStarts);
      return out + log;
    },

    /** Restarts a standalone server, or moves the leaders of all streams and consumers. */
    async reload(): Promise<void> {
      if (replicas === 1) return await site.restart();
      await connect(async (nc, jsm) => {
        for (const stream of await site.listStreams()) {
          const consumers = await jsm.consumers.list(stream).next();
          await moveLeader(nc, 'STREAM', stream);
          for (const { name } of consumers) await moveLeader(nc, 'CONSUMER', `${stream}.${name}`);
        }
      });
    },

    /** Returns the payloads that a stream holds, without a consumer. */
    readPayloads: (stream: string) =>
      connect(async (nc) => {
        const payloads: string[] = [];
        for (let seq = 1; ;) {
          const body = JSON.stringify({ seq, next_by_subj: '>' });
          const reply = await nc.request(`$JS.API.STREAM.MSG.GET.${stream}`, body, { timeout: 30_000 });
          const { message, error } = reply.json<{
            message?: { seq: number; data: string };
            error?: { err_code: number };
          }>();
          if (error?.err_code === noMessageFound) return payloads;
          assert.ok(message, reply.string());
          payloads.push(atob(message.data));
          seq = message.seq + 1;
        }
      }),
  };
}

const noMessageFound = 10037;
