import type { Log } from '../ui/log';
import type { Command } from './options/command';

export function createShowLogCommand(log: Log): Command<'showLog'> {
  const show = () => Promise.resolve(log.show());
  return { run: show, prompt: show };
}
