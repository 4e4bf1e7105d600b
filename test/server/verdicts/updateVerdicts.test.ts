import assert from 'node:assert/strict';
import { AccountStreams } from '../../../src/engine/config/verdict/server/accountStreams';
import { evaluateConsumerUpdate, evaluateStreamUpdate } from '../../../src/engine/config/verdict/evaluateConfiguration';
import { fieldsOf } from '../../../src/engine/config/fields/knownFields';
import { isFieldSupported } from '../../../src/engine/config/fields/serverFields';
import type { StreamConfig } from '../../../src/engine/model';
import { plainSettings } from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { itChecksPredictions, verdictCases } from '../../support/verdicts/itChecksPredictions';
import type { StoredConfig } from '../../support/verdicts/proveVerdicts';

/** The configuration that each server version stored for each case, for comparing versions. */
const keptBy = new Map<string, Map<number, StoredConfig>>();

eachServerTiered('configuration validation results', (running) => {
  itChecksPredictions(
    () => plainSettings(running().url),
    ({ server: { version }, kept }) => keptBy.set(version, kept),
  );
});

/** Actual differences in how versions store the same request, as "tested field: differing field". */
const realDifferences = [
  // 2.9 has no stream-level consumer limits to inherit these from.
  'inactive_threshold: inactive_threshold',
  'inactive_threshold: max_ack_pending',
  'max_ack_pending: inactive_threshold',
  'max_ack_pending: max_ack_pending',
  // From 2.14 on, a stream with sources has no default duplicate window.
  'duplicate_window: duplicate_window',
  'sources: duplicate_window',
  // 2.9 confuses a stream in another account with the local stream of the same name.
  'mirror_direct: mirror_direct',
];

describe('a configuration file exported from one server version', () => {
  it('shows only actual differences on another version, ignoring fields that either version does not support', () => {
    const differences = new Set<string>();
    for (const [version, kept] of keptBy) {
      for (const [other, theirs] of keptBy) {
        if (other === version) continue;
        for (const [number, { kind, live, stream }] of kept) {
          const file = theirs.get(number)?.file;
          if (file === undefined || touchesNewFields(number, version, other)) continue;
          const server = {
            version,
            clustered: false,
            streams: new AccountStreams(),
            ...(stream === undefined ? {} : { stream }),
          };
          const changes =
            kind === 'stream'
              ? evaluateStreamUpdate(live as StreamConfig, file as StreamConfig, server)
              : evaluateConsumerUpdate(live, file, server);
          for (const { field } of changes) differences.add(`${verdictCases[number]?.field}: ${field}`);
        }
      }
    }
    assert.deepEqual([...differences].sort(), keptBy.has('2.9.10') && keptBy.size > 1 ? realDifferences.sort() : []);
  });
});

/** Returns whether a case uses a field that at least one of the versions does not support. */
function touchesNewFields(number: number, ...versions: string[]): boolean {
  const one = verdictCases[number];
  if (one === undefined) return false;
  const fields = [...Object.keys(one.from), ...Object.keys(one.prepare ?? {})];
  return versions.some((version) => fields.some((field) => !isFieldSupported(fieldsOf(one.kind)[field], version)));
}
