import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { flags as flagTable } from '../../../src/cli/flags';
import { findRequestedText } from '../../../src/cli/usage/help';
import { readArguments } from '../../../src/cli/readArguments';
import { exitCodes } from '../../../src/engine';

/** Covers every released command and flag. Add those of later releases, and never remove one. */
describe('the command line of release fcc6d35', () => {
  const commonFlags: [string, object][] = [
    ['', { directory: resolve('jetstream-backups'), context: undefined, source: undefined, quiet: false }],
    ['--context prod', { context: 'prod' }],
    ['--directory backups', { directory: resolve('backups') }],
    ['--json', {}],
    ['--quiet', { quiet: true }],
  ];
  const source: [string, object] = ['some/set', { source: resolve('some/set') }];
  const streams: [string, object] = ['--stream A --stream B', { streams: ['A', 'B'] }];
  const allowPrograms: [string, object] = ['--allow-programs', { allowPrograms: true }];
  const parallel = [1, 8].map((count): [string, object] => [`--parallel ${count}`, { parallel: count }]);
  const commands: Record<string, [flags: string, meaning: object][]> = {
    backup: [
      ['', { data: true, consumers: true, streams: undefined, parallel: 2, allowPrograms: false }],
      ['--no-data', { data: false }],
      ['--no-consumers', { consumers: false }],
      ...[streams, allowPrograms, ...parallel],
    ],
    verify: [source, ...parallel],
    drift: [source, streams, allowPrograms],
  };

  for (const [command, commandFlags] of Object.entries(commands)) {
    it(`keeps the flags and defaults of ${command}`, () => {
      for (const [flags, expectedOptions] of [...commonFlags, ...commandFlags]) {
        const invocation = readArguments([command, ...flags.split(' ').filter(Boolean)]) as object;
        assert.deepEqual(invocation, { ...invocation, command, ...expectedOptions }, `${command} ${flags}`);
      }
    });
  }

  it('keeps --help and -h', () => {
    for (const args of [['--help'], ['-h'], ['verify', '-h']]) assert.match(findRequestedText(args) ?? '', /Usage: /);
  });

  it('keeps every status name and exit code', () => {
    const released = { ok: 0, failed: 1, invalid: 2, incomplete: 3, damaged: 4, drifted: 5, cancelled: 130 };
    assert.deepEqual(exitCodes, { ...exitCodes, ...released });
  });
});

const common = '--context= --no-context --directory= --name= --allow-programs --json --quiet --no-progress';
const storage = '--s3-endpoint= --s3-region= --s3-profile= --s3-path-style --no-s3-path-style --s3-instance-metadata';
const encryption = '--s3-sse= --s3-sse-kms-key-id=';
const connection = `--server= -s= --user= --password= --password-file= --token= --token-file= --creds= --nkey= --jwt=
    --seed= --tlscert= --tlskey= --tlsca= --tlsfirst --socks-proxy= --js-domain= --js-api-prefix= --inbox-prefix=`;
const selection = '--stream=+ --exclude=+';
const approval = '--dry-run --yes -y';
const recipients = '--recipient=+ --recipients-file=+';
const placement = '--replicas= --cluster= --tag=+ --config=';

/** Defines a test for each command. A flag that ends in `=` has a value, and one that ends in `=+` may be repeated. */
function itKeepsFlags(flagsByCommand: Record<string, string>): void {
  for (const [usage, commandFlags] of Object.entries(flagsByCommand)) {
    it(`keeps the arguments and flags of ${usage}`, () => {
      const words = usage.split(' ');
      assert.deepEqual(readArguments(words).positionals, words.slice(1));
      const required = words.filter((word) => !word.startsWith('['));
      for (const flag of `${common} ${commandFlags}`.split(/\s+/)) {
        const [name = '', repeats] = flag.split('=');
        const args = repeats === undefined ? [name] : [name, '1', ...(repeats === '+' ? [name, '2'] : [])];
        const expected = repeats === undefined ? true : repeats === '+' ? ['1', '2'] : '1';
        assert.deepEqual(Object.values(readArguments([...required, ...args]).flags), [expected], flag);
      }
    });
  }
}

describe('the command line of release fe4dc63', () => {
  const flagsByCommand: Record<string, string> = {
    backup: `${storage} ${connection} ${selection} ${recipients} --no-data --no-consumers --incremental --memory-streams
      --parallel= --window-size= --check --metrics-file=`,
    'restore [source]': `${storage} ${connection} ${selection} ${placement} ${approval} ${recipients} --existing=
      --rename-to= --until= --subject=+ --keep-outputs --parallel= --confirm=+ --assume-lost=+ --safety-directory=
      --from-mirror= --resolve= --identity=+`,
    list: `${storage} --stream=+`,
    'verify [source]': `${storage} --parallel= --identity=+`,
    'drill [source]': `${storage} ${selection} --server-version= --server-binary= --allow-download --report= --parallel=
      --identity=+`,
    'get source bucket name': `${storage} --output= --revision= --history --identity=+`,
    prune: `${storage} ${approval} --keep-last= --keep-daily= --keep-weekly= --keep-monthly= --rehash --safety-directory=`,
    status: `${storage} ${selection} --max-age= --accept-reset=+ --metrics-file=`,
    'copy source target': `${storage} --full --identity=+`,
    'export [folder]': `${connection} ${selection}`,
    'drift [source]': `${storage} ${connection} ${selection} --identity=+`,
    'apply [source]': `${storage} ${connection} ${selection} ${placement} ${approval} --update-streams --confirm=+
      --safety-directory= --identity=+`,
    assess: `${storage} ${connection} --system-context=`,
  };

  itKeepsFlags(flagsByCommand);

  it('keeps the status names and exit codes that it added', () => {
    assert.deepEqual(exitCodes, { ...exitCodes, overdue: 6, reset: 7, degraded: 8, incompatible: 9 });
  });
});

// This release added no exit code.
describe('the command line of release fb52ec9', () => {
  itKeepsFlags({
    backup: `${encryption} --expect-resets=+`,
    'restore [source]': `${encryption} --before= --as-of= --consumer=+ --start-sequence --accept-damaged=+`,
    list: `${encryption} --as-of=`,
    'verify [source]': `${encryption} --as-of=`,
    'drill [source]': `${encryption} --as-of=`,
    'get source bucket name': `${encryption} --as-of=`,
    prune: `${encryption} --keep-deleted=`,
    status: encryption,
    'copy source target': `${encryption} --as-of=`,
    'drift [source]': encryption,
    'apply [source]': encryption,
    assess: encryption,
    'salvage source': `${storage} ${encryption} --stream=+ --exclude=+ --account= --dry-run --store-key-file= --config=
      --recipient=+ --recipients-file=+`,
  });
});

// This release added no exit code.
describe('the command line of release 20c65a5', () => {
  const output = '--verbose -v -q';
  const unchanged = `list,verify,drill,get source bucket name,prune,status,copy source target,export,drift,apply,assess,salvage source`;
  itKeepsFlags({
    ...Object.fromEntries(unchanged.split(',').map((usage) => [usage, output])),
    backup: `${output} --dry-run`,
    'restore [source]': `${output} --key=+ --revision= --next-sequence=`,
    repair: `${output} ${storage} ${encryption} ${connection} ${selection} ${placement} ${approval} ${recipients}
      --confirm=+ --next-sequence= --as-of= --identity=+ --safety-directory= --parallel=`,
  });

  it('keeps the commands that print help topics and completion scripts', () => {
    assert.match(findRequestedText(['help', 'connection']) ?? '', /--tlscert/);
    for (const shell of ['bash', 'zsh', 'fish']) assert.match(findRequestedText(['completion', shell]) ?? '', /repair/);
  });
});

// This release added no exit code.
describe('the command line of release eed0a13', () => {
  itKeepsFlags({
    repair: '--existing=',
    status: '--safety-directory=',
    'drift [source]': placement,
    'apply [source]': `${recipients} --recreate --backup-first`,
  });

  it('keeps the values of --existing and --resolve', () => {
    for (const mode of ['fail', 'skip', 'update', 'merge', 'replace', 'replace-empty'])
      assert.ok(flagTable.existing.choices.includes(mode), mode);
    for (const action of ['finish', 'roll-back', 'dismiss'])
      assert.ok(flagTable.resolve.choices.includes(action), action);
  });
});

describe('the command line of release becf9bb', () => {
  itKeepsFlags({
    'export [folder]': '--exclude-consumer=+',
    'drift [source]': '--exclude-consumer=+',
    'apply [source]': '--exclude-consumer=+ --check',
  });
});

// This release added no exit code.
describe('the command line of release 306c0ab', () => {
  itKeepsFlags({
    'messages source stream': `${storage} ${encryption} --verbose -v -q --output= --subject=+ --until= --identity=+ --as-of=`,
  });
});

// This release added no exit code.
describe('the command line of release f40548a', () => {
  itKeepsFlags({ 'copy source target': '--exclude=+' });
});
