import assert from 'node:assert/strict';
import { RecordedOperation } from '../../../../src/engine/jobs/journal/recordedOperation';
import { resolveRenameTarget } from '../../../../src/engine/jobs/sets/findSetNameProblem';
import { planPruning } from '../../../../src/engine/jobs/sets/prune/planPruning';
import { useTempDir } from '../../../support/disk/tempDir';
import { dayMs, writeSet } from '../../catalog/catalogSets';

describe('the source of an unfinished replace whose record is in another location', () => {
  const temp = useTempDir();
  const streams = { A: { first: 1, last: 3 } };
  let source: string;
  beforeEach(async () => {
    source = await writeSet(temp('old'), Date.now() - 2 * dayMs, streams);
    await writeSet(temp('old'), Date.now() - dayMs, streams);
    const server = { apiPrefix: '$JS.API', serverId: 'N', addresses: [], created: new Map<string, string>() };
    const replacement = { source, stream: 'A', overrides: {} };
    const details = { kind: 'replace', context: 'prod', stream: 'A', server, replacement } as const;
    await (await RecordedOperation.begin(temp('new'), details)).interrupt();
  });

  it('is kept by a prune that knows that location', async () => {
    const plan = async (operationLocations: string[]) =>
      (await planPruning({ folders: [temp('old')], rule: { keepLast: 1 }, operationLocations })).find(
        ({ directory }) => directory === source,
      )?.action;
    assert.deepEqual([await plan([]), await plan([temp('new')])], ['remove', 'keep']);
  });

  it('cannot be renamed', () =>
    assert.rejects(resolveRenameTarget(source, 'kept', [temp('new')]), /needed by an unfinished operation/));
});
