/**
 * Takes secrets out of a text before it leaves: into an error, onto the screen, into the log, to another extension.
 *
 * It knows the values of the contexts that were read ({@link rememberSecrets}) and the shapes of keys, of JWTs and of
 * addresses with a user in them. A plain password that no context was read with cannot be told from a word: whoever
 * words an error about a field that may hold one does not quote it.
 */
export function redact(text: string): string {
  let clean = text;
  for (const { value, pattern } of known()) {
    if (clean.includes(value)) clean = clean.replace(pattern, '…');
  }
  clean = redactName(clean);
  if (clean.includes('@')) clean = clean.replace(/\S+/g, redactAddresses);
  return /[:=]/.test(clean) ? clean.replace(namedValue, '$1…') : clean;
}

/**
 * Takes keys out of a name that people choose or find a thing by, and leaves all else: a stream may be called like
 * somebody's password, and has to be found all the same.
 */
export function redactName(name: string): string {
  return keyShapes.reduce(
    (clean, { hint, shape, replacement }) => (clean.includes(hint) ? clean.replace(shape, replacement) : clean),
    name,
  );
}

/** Whether the name of a field says that its value is a secret: `password`, `metadata.api_token`. */
export function namesSecret(name: string): boolean {
  return /passw|secret|token|credential|user_(seed|jwt)|(api|access|private)[_-]?key/i.test(name);
}

/** Whether the text holds an NKEY seed, a JWT, a PEM block or a credentials file, wherever it may stand. */
export function holdsKey(text: string): boolean {
  return keyShapes.some(({ shape }) => text.search(shape) >= 0);
}

/**
 * Lets {@link redact} know values that are secrets, for as long as this thread lives. They are found as they are,
 * URL-encoded, and as a string of JSON.
 *
 * How freely a value is looked for depends on what it is, because a text full of gaps helps nobody, and a gap in place of
 * a common word tells the word:
 * - one with letters and digits mixed, or with other characters: inside other text too; below 6 characters on its own
 * - a plain word from 4 letters, a plain number from 6 digits: on its own, not as a part of a longer word
 * - anything shorter, the words of NATS and of our own texts, and what is shown anyway: not at all
 *
 * @param shown names that people see and are asked about, of contexts, users and hosts. From then on no text loses them,
 * whoever has one of them for a password.
 */
export function rememberSecrets(values: readonly (string | undefined)[], shown: readonly (string | undefined)[] = []) {
  // Plain words only: a token may have been pasted where the user belongs.
  for (const name of shown) if (name !== undefined && isPlain(name)) names.add(name.toLowerCase());
  for (const value of values) {
    if (value === undefined) continue;
    // A key that was broken into lines is still one, line by line.
    for (const text of [value.trim(), ...value.split(/\s*\n\s*/).filter(isLineOfKey)]) {
      const pattern = secrets.has(text) ? undefined : patternOf(text);
      if (pattern !== undefined) secrets.set(text, pattern);
    }
  }
  ordered = undefined;
}

interface Known {
  value: string;
  pattern: RegExp;
}

const secrets = new Map<string, (form: string) => RegExp>();
const names = new Set<string>();
let ordered: readonly Known[] | undefined;

/** Every form of every known value, the longest first: one may be a part of another. */
function known(): readonly Known[] {
  ordered ??= [...secrets]
    .filter(([value]) => !names.has(value.toLowerCase()))
    .flatMap(([value, patternFor]) => formsOf(value).map((form) => ({ value: form, pattern: patternFor(form) })))
    .sort((a, b) => b.value.length - a.value.length);
  return ordered;
}

function formsOf(value: string): string[] {
  // By way of bytes, as half a character cannot be encoded.
  const encoded = encodeURIComponent(Buffer.from(value).toString());
  const strict = encoded.replace(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
  return [...new Set([value, JSON.stringify(value).slice(1, -1), encoded, strict])];
}

/** How a value is looked for; undefined where that would harm more than help. */
function patternOf(value: string): ((form: string) => RegExp) | undefined {
  const anywhere = (form: string) => new RegExp(escaped(form), 'g');
  const alone = (form: string) => new RegExp(`(?<![\\p{L}\\p{N}])${escaped(form)}(?![\\p{L}\\p{N}])`, 'gu');
  if (isPlain(value)) {
    const least = /^\d/.test(value) ? 6 : 4;
    return value.length < least || commonWords.has(value.toLowerCase()) ? undefined : alone;
  }
  if (value.length < 3) return undefined;
  return value.length < 6 ? alone : anywhere;
}

/** Letters alone or digits alone, as words and numbers of any text are. */
function isPlain(value: string): boolean {
  return /^(?:\p{L}+|\d+)$/u.test(value);
}

function isLineOfKey(line: string): boolean {
  return line.length >= 16 && !line.startsWith('-----');
}

function escaped(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&');
}

const commonWords = new Set(
  (
    'account address admin administrator after again another backup because before cannot check client cluster ' +
    'config configuration connect connection consumer consumers context credentials creds data default demo does ' +
    'domain error example exists false file files guest host into jetstream local localhost message messages more ' +
    'name nats nkey none nothing null other password prod production reading restore root secret seed server ' +
    'servers staging storage stream streams subject system test text that them then there they this timeout token ' +
    'true undefined url user users what when where which while with without'
  ).split(' '),
);

/** Keys by their shape, whoever they belong to. A text without the hint is not searched: thousands of rows are. */
const keyShapes: readonly { hint: string; shape: RegExp; replacement: string }[] = [
  // PEM and the blocks of a credentials file, also cut off at the end; a certificate is public
  {
    hint: 'BEGIN',
    shape: /(?<!-)-{3,}\s*BEGIN(?![^-]*CERTIFICATE-)[^-]*-{3,}[\s\S]*?(?:(?<!-)-{3,}\s*END[^-]*-{3,}|$)/g,
    replacement: '…key…',
  },
  // the same in base64
  { hint: 'LS0t', shape: /LS0tLS1CRUdJTi[A-Za-z0-9+/=]+/g, replacement: '…key…' },
  { hint: 'eyJ', shape: /eyJ[\w-]{8,}(?:\.[\w-]+)*/g, replacement: '…jwt…' },
  // NKEY seeds and private keys, whole in either case (a resolver writes names in small letters), or cut off
  { hint: '', shape: /s[aouncx][a-z2-7]{56}/gi, replacement: '…seed…' },
  { hint: '', shape: /(?<![A-Z2-7])[SP][A-Z2-7]{45,}/g, replacement: '…seed…' },
];

/** One address or several with commas between, up to a blank or the end of a string of JSON. */
const addresses = /\b((?!https?:|file:)[a-z][a-z0-9+.-]*:\/\/)((?:(?!"(?:[,}\]\s]|$))\S)+)/gi;

/** `user:password@` without a scheme, or in an address of the web. */
const bareAddress =
  /(?<![\w/%.\u2026-])(?!mailto:)[\w.%+~-]+:(?!\/\/|\\)[^\s"]*@(?=[\w[])|(?<=\bhttps?:\/\/)[^\s/]+@/gi;

/** `"password": "x"`, `token=x` */
const namedValue =
  /((?:password|passwd|token|user_seed|user_jwt|secret)["']?\s*[:=]\s*)("(?:[^"\\]|\\.)*"|'[^']*'|[^\s,;}]+)/gi;

/** Characters without a blank that are searched for addresses: that may take as long as the square of their number. */
const longestSearched = 2048;

function redactAddresses(word: string): string {
  const last = word.lastIndexOf('@');
  if (last < 0) return word;
  if (word.length > longestSearched) return `…${word.slice(last)}`;
  const clean = word.replace(addresses, (_, scheme: string, rest: string) => scheme + withoutUsers(rest));
  return clean.replace(bareAddress, '…@');
}

/** What stands before the last @ goes, as nobody can tell where a user with odd characters begins. */
function withoutUsers(text: string): string {
  if (!text.includes('@')) return text;
  return text
    .split(/,(?=[a-z][a-z0-9+.-]*:\/\/)/i)
    .map((part) => {
      const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(part)?.[0] ?? '';
      const end = part.lastIndexOf('@');
      if (end >= 0) return `${scheme}…${part.slice(end)}`;
      // A part of a password that has a comma in it may look like an address of its own.
      return /^[\w.-]+(?::\d+)?\/?$|^\[[\da-f:.]+\](?::\d+)?\/?$/i.test(part.slice(scheme.length))
        ? part
        : `${scheme}…`;
    })
    .join(',');
}
