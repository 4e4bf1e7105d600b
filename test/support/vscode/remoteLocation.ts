import { commands, ConfigurationTarget, workspace } from 'vscode';
import type { S3Credentials } from '../../../src/engine';
import type { ScriptedPrompts } from './scriptedPrompts';

/** Runs `jetstream.<command>` with an options object. */
export async function runCommand<T>(command: string, options: object): Promise<T> {
  return await commands.executeCommand<T>(`jetstream.${command}`, options);
}

export async function setUserSetting(name: string, value: unknown): Promise<void> {
  await workspace.getConfiguration('jetstream').update(name, value, ConfigurationTarget.Global);
}

export function readUserSetting(name: string): unknown {
  return workspace.getConfiguration('jetstream').inspect(name)?.globalValue;
}

/** Answers the prompts for the credentials of a location. */
export async function enterAccessKeys(prompts: ScriptedPrompts, credentials: S3Credentials): Promise<void> {
  await prompts.pick('Access keys');
  await prompts.type(/Access key ID/, credentials.accessKeyId);
  await prompts.type(/Secret access key/, credentials.secretAccessKey);
}

/** Adds a location with *Add Backup Location…*. */
export async function addLocation(
  prompts: ScriptedPrompts,
  url: string,
  { endpoint, credentials }: { endpoint: string; credentials: S3Credentials },
): Promise<void> {
  const command = prompts.run('addBackupLocation');
  await prompts.pick('Bucket…');
  await prompts.type(/Address of the bucket/, url);
  await prompts.type(/URL of the S3-compatible service/, endpoint);
  await enterAccessKeys(prompts, credentials);
  await prompts.notification(/^Connected to .* and saved the location\.$/);
  await command;
}
