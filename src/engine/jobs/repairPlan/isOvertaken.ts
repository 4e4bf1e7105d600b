import type { PlainError } from '../../errors';
import { isMqttStream } from './decideMqttRepair';

/** Returns whether a repair left a stream unchanged because an application created or used it first. It needs a new plan. */
export function isOvertaken({ error }: { error?: PlainError | undefined }): boolean {
  return error?.code === 'streamExists' || error?.code === 'streamNotEmpty' || error?.code === 'changedMeanwhile';
}

/** Returns the streams of a second plan: the overtaken ones, the streams that were postponed only because of those, and all MQTT streams or none. */
export function listSecondAttempts(
  results: readonly { name: string; error?: PlainError | undefined }[],
  overtaken: readonly string[],
): string[] {
  const failed = results.filter(({ name, error }) => error !== undefined && !overtaken.includes(name));
  const arePostponed = overtaken.length > 0 && failed.every(({ error }) => error?.code === 'postponed');
  const isRetried = (name: string) => arePostponed || (isMqttStream(name) && overtaken.some(isMqttStream));
  return [...overtaken, ...failed.map(({ name }) => name).filter(isRetried)];
}
