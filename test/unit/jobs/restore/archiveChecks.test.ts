import assert from 'node:assert/strict';
import { checkArchive } from '../../../../src/engine/jobs/restore/checks/archiveChecks';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { buildV2Archive, encodeS2, createStateEntry } from '../../archive/makeArchive';
import { verify } from '../../archive/verify';

describe('checkArchive', () => {
  it('rejects a restore into memory storage if too many sequences are missing', async () => {
    const last = 2 ** 40;
    const state = createStateEntry({ messages: 1, bytes: 40, first_seq: 1, last_seq: last });
    const check = async (storage: 'file' | 'memory', seq: number) => {
      const summary = await verify(encodeS2(buildV2Archive([state, { name: 'a', seq }])));
      checkArchive({ name: 'S', storage }, summary, serverRules('2.15.2'));
    };
    await assert.rejects(check('memory', 1), { code: 'notSupported', message: /storage "file"/ });
    await check('memory', last);
    await check('file', 1);
  });
});
