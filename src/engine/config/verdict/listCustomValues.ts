import type { JsonObject } from '../../model';
import type { ConfigurationKind, FieldValue } from '../../results/configurationResults';
import { diffConfigurations } from '../fields/differences';
import { toPlainValue } from '../fields/toPlainValue';
import { valueAt } from '../fields/valueAt';
import { predictStoredConsumer } from './consumers/storedConsumer';
import { toNormalForm } from './server/normalForm';
import type { RuleContext } from './server/ruleContext';
import { predictStoredStream } from './streams/storedStream';

/** Returns the values of a new stream or consumer that the server would not have chosen by default, except its name. */
export function listCustomValues(kind: ConfigurationKind, config: JsonObject, server: RuleContext): FieldValue[] {
  const predict = (sent: JsonObject) =>
    (kind === 'stream' ? predictStoredStream(sent, server, true) : predictStoredConsumer(sent, undefined, server))
      .config;
  const stored = predict(config);
  // A default can depend on other fields, as that of `ack_wait` does on `ack_policy`.
  const hasEffect = (field: string) =>
    !Object.hasOwn(config, field) || diffConfigurations(stored, predict({ ...config, [field]: undefined })).length > 0;
  return diffConfigurations(toNormalForm(kind, {}), toNormalForm(kind, config))
    .filter(({ field }) => field !== 'name' && field !== 'durable_name' && hasEffect(field))
    .map(({ field, to }) => ({ field, value: toPlainValue(valueAt(config, field) ?? to) }));
}
