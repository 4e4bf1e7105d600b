import { BackupError } from '../errors';
import { rememberSecrets } from '../redact';

/** Maximum number of keys in one list. The header of an archive, which grows with each recipient, has a size limit. */
const maxKeys = 256;

const recipientPrefix = 'age1';
const identityPrefix = 'AGE-SECRET-KEY-1';
const bech32Alphabet = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const bech32Generators = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

const createKeyAdvice = 'Create a key with age-keygen instead.';

/** Kinds of keys and key files that the `age` command accepts but this product does not. */
const unsupportedKinds: readonly { pattern: RegExp; problem: string }[] = [
  {
    pattern: /^(age-encryption\.org\/|-----BEGIN AGE ENCRYPTED FILE)/,
    problem:
      'is encrypted, and key files with a passphrase are not supported. Decrypt the file with "age --decrypt" and use the result.',
  },
  {
    pattern: /^((sk-)?(ssh|ecdsa)-|-----BEGIN (OPENSSH|RSA) PRIVATE KEY)/,
    problem: `contains an SSH key, which is not supported. ${createKeyAdvice}`,
  },
  {
    pattern: /^(age1pq1|AGE-SECRET-KEY-PQ-1)/,
    problem: 'contains a post-quantum key, which is not supported. Create a key with age-keygen, without -pq.',
  },
  {
    // A plugin's recipient has its name between two separators. The length rules out a mistyped ordinary key.
    pattern: /^(AGE-PLUGIN-|(?=.{64})age1[a-z][a-z0-9-]{1,20}1)/,
    problem: `contains the key of an age plugin, which is not supported. ${createKeyAdvice}`,
  },
];

/**
 * Returns the distinct public keys in a text with one key per line. Ignores empty lines and comments.
 *
 * @param origin The file, option or setting that the text is from, for use in errors.
 * @throws BackupError `invalidOption` if there is no key or any line is invalid. It never quotes the line.
 */
export function parseRecipients(text: string, origin: string): string[] {
  return parseKeys(text, origin, 'public', (line) => {
    if (isValidKey(line, recipientPrefix)) return undefined;
    if (/AGE-SECRET-KEY-/i.test(line))
      return 'contains a private key. Keep that key secret, and specify its public key, which "age-keygen -y" prints.';
    return describeInvalidKey(line, 'public', recipientPrefix);
  });
}

/**
 * Returns the distinct private keys in a text with one key per line, and registers them for redaction. Ignores empty
 * lines and comments.
 *
 * @param origin The file, option or setting that the text is from, for use in errors.
 * @throws BackupError `invalidOption` if there is no key or any line is invalid. It never quotes the line.
 */
export function parseIdentities(text: string, origin: string): string[] {
  const identities = parseKeys(text, origin, 'private', (line) => {
    if (isValidKey(line, identityPrefix)) return undefined;
    if (isValidKey(line, recipientPrefix))
      return `contains a public key, which cannot decrypt. Specify the private key, which starts with ${identityPrefix}.`;
    return describeInvalidKey(line, 'private', identityPrefix);
  });
  rememberSecrets(identities);
  return identities;
}

type KeyKind = 'public' | 'private';

function parseKeys(
  text: string,
  origin: string,
  kind: KeyKind,
  findProblem: (line: string) => string | undefined,
): string[] {
  const lines = text.trimEnd().split(/\r\n?|\n/);
  const keys = new Set<string>();
  const invalid = (problem: string, place = '') => new BackupError('invalidOption', `${origin}${place} ${problem}`);
  for (const [index, line] of lines.map((each) => each.trim()).entries()) {
    if (line === '' || line.startsWith('#')) continue;
    const problem = findProblem(line);
    if (problem !== undefined) throw invalid(problem, lines.length > 1 ? ` (line ${index + 1})` : '');
    keys.add(line);
  }
  const prefix = kind === 'public' ? recipientPrefix : identityPrefix;
  if (keys.size === 0) throw invalid(`contains no ${kind} key. Specify a key that starts with ${prefix}.`);
  if (keys.size > maxKeys) throw invalid(`contains more than ${maxKeys} keys. Remove the unused ones.`);
  return [...keys];
}

function describeInvalidKey(line: string, kind: KeyKind, prefix: string): string {
  if (/^age\S+[\s,;]+\S/i.test(line) && line.toLowerCase().startsWith(prefix.toLowerCase()))
    return `has more text after a ${kind} key, or a space within it. Put each key and each comment on its own line.`;
  const unsupported = unsupportedKinds.find(({ pattern }) => pattern.test(line));
  if (unsupported !== undefined) return unsupported.problem;
  if (!line.toLowerCase().startsWith(prefix.toLowerCase()))
    return `is not an age ${kind} key. Specify a key that starts with ${prefix}.`;
  return `contains a ${kind} key that is mistyped or incomplete: its checksum does not match. Copy the key again.`;
}

/** Returns whether a text is 32 bytes in Bech32 (BIP 173), with the given prefix and in the prefix's letter case. */
function isValidKey(text: string, prefix: string): boolean {
  const inPrefixCase = prefix === recipientPrefix ? text.toLowerCase() : text.toUpperCase();
  if (text !== inPrefixCase || !text.startsWith(prefix) || text.length !== prefix.length + 58) return false;
  const words = Array.from(text.slice(prefix.length).toLowerCase(), (letter) => bech32Alphabet.indexOf(letter));
  const codes = [...Buffer.from(prefix.slice(0, -1).toLowerCase())];
  let checksum = 1;
  for (const word of [...codes.map((code) => code >> 5), 0, ...codes.map((code) => code & 31), ...words]) {
    const top = checksum >>> 25;
    checksum = ((checksum & 0x1ffffff) << 5) ^ word;
    for (const [bit, generator] of bech32Generators.entries()) if ((top >> bit) & 1) checksum ^= generator;
  }
  // The last word before the checksum has one bit of the key and four zero bits.
  return !words.includes(-1) && checksum === 1 && (words[51] ?? 1) % 16 === 0;
}
