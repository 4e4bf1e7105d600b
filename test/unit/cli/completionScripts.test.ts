import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { findRequestedText } from '../../../src/cli/usage/help';
import { useTempDir } from '../../support/disk/tempDir';

describe('the completion scripts', () => {
  const temp = useTempDir();
  const expectedWords = {
    rest: 'restore',
    'restore --exi': '--existing',
    'restore --existing sk': 'skip',
    'backup --context pr': 'production',
    'backup --directory off': 'offsite',
    'verify --identity ke': 'key.txt',
    'help conn': 'connection',
  };

  /** Scripts that print the completion of the line in `$LINE`. Zsh completes only on a terminal. */
  const drivers = {
    bash: 'source ./script; COMP_WORDS=($LINE); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _jetstream_backup; echo "${COMPREPLY[@]}"',
    fish: 'source ./script; complete -C "$LINE" | cut -f 1',
    zsh: `zmodload zsh/zpty; zpty z zsh -f
      zpty -w z 'autoload compinit; compinit -u; source ./script; jetstream-backup() { echo $@[-1] > word; exit }; echo $((6*7))ok'
      zpty -r z text '*42ok*'; zpty -w z "$LINE"$'\\t'; zpty -r z > /dev/null; cat word`,
  };

  for (const [shell, driver] of Object.entries(drivers)) {
    it(`complete commands, flags, values, contexts and paths in ${shell} @full`, function () {
      if (process.platform === 'win32' || spawnSync(shell, ['--version']).status !== 0) this.skip();
      for (const folder of ['offsite', 'nats/context']) mkdirSync(temp(folder), { recursive: true });
      for (const file of ['key.txt', 'offer.txt', 'skills.txt', 'nats/context/production.json'])
        writeFileSync(temp(file), '');
      writeFileSync(temp('script'), findRequestedText(['completion', shell]) ?? '');
      for (const [line, word] of Object.entries(expectedWords)) {
        const env = {
          PATH: process.env['PATH'],
          HOME: temp(),
          XDG_CONFIG_HOME: temp(),
          LINE: `jetstream-backup ${line}`,
        };
        const { stdout, stderr } = spawnSync(shell, ['-c', driver], {
          cwd: temp(),
          env,
          encoding: 'utf8',
          timeout: 60_000,
        });
        assert.equal(stdout.trim().replace(/\/$/, ''), word, `${line}: ${stderr}`);
      }
    });
  }
});
