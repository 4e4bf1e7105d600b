import type { StreamConfig } from '../../model';
import type { MessageSource } from './messageSource';

/** Returns whether a stream has a message schedule. One that is restored fires again, and a live one adds messages during a pause. */
export async function holdsSchedules(config: StreamConfig | undefined, read: MessageSource): Promise<boolean> {
  if (config?.['allow_msg_schedules'] !== true) return false;
  for await (const batch of read())
    if (batch.some(({ headers }) => headers.includes('\r\nNats-Schedule:'))) return true;
  return false;
}
