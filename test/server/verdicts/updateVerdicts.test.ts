import assert from 'node:assert/strict';
import { AccountStreams } from '../../../src/engine/config/verdict/server/accountStreams';
import { evaluateConsumerUpdate, evaluateStreamUpdate } from '../../../src/engine/config/verdict/evaluateConfiguration';
import { fieldsOf } from '../../../src/engine/config/fields/knownFields';
import { isFieldSupported } from '../../../src/engine/config/fields/serverFields';
import type { StreamConfig } from '../../../src/engine/model';
import { plainSettings } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { itChecksPredictions, verdictCases } from '../../support/verdicts/itChecksPredictions';
import type { StoredConfig } from '../../support/verdicts/predictionChecker';

/** The configuration that each server version stored for each case, for comparing versions. */
const storedConfigsByVersion = new Map<string, Map<number, StoredConfig>>();

eachServer('configuration validation results', (runningServer) => {
  itChecksPredictions(
    () => plainSettings(runningServer().url),
    ({ server: { version }, storedConfigs: kept }) => storedConfigsByVersion.set(version, kept),
  );
});

/** Actual differences in how versions store the same request, as "tested field: differing field". */
const knownVersionDifferences = [
  // nats-server 2.9 has no stream-level `consumer_limits` from which a consumer could inherit these two fields.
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
    for (const [version, kept] of storedConfigsByVersion) {
      for (const [otherVersion, otherStoredConfigs] of storedConfigsByVersion) {
        if (otherVersion === version) continue;
        for (const [caseIndex, { kind, live, stream }] of kept) {
          const file = otherStoredConfigs.get(caseIndex)?.file;
          if (file === undefined || usesUnsupportedField(caseIndex, version, otherVersion)) continue;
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
          for (const { field } of changes) differences.add(`${verdictCases[caseIndex]?.field}: ${field}`);
        }
      }
    }
    assert.deepEqual(
      [...differences].sort(),
      storedConfigsByVersion.has('2.9.10') && storedConfigsByVersion.size > 1 ? knownVersionDifferences.sort() : [],
    );
  });
});

/** Returns whether a case uses a field that at least one of the versions does not support. */
function usesUnsupportedField(caseIndex: number, ...versions: string[]): boolean {
  const verdictCase = verdictCases[caseIndex];
  if (verdictCase === undefined) return false;
  const fields = [...Object.keys(verdictCase.from), ...Object.keys(verdictCase.prepare ?? {})];
  return versions.some((version) =>
    fields.some((field) => !isFieldSupported(fieldsOf(verdictCase.kind)[field], version)),
  );
}
