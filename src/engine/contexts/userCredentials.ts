/** The user JWT and NKEY seed of a credentials file. */
interface UserCredentials {
  jwt: string;
  seed: string;
}

// Matches a block between two lines of dashes. As in the official clients, blocks are identified by their order.
const blockPattern = /-{3,}[^\n]*-{3,}\n+([\w\-.=]+)\n+-{3,}[^\n]*-{3,}/g;
const seedPattern = /^S[AOUNCX][A-Z2-7]{56}$/;

/** Parses a credentials file. Returns undefined if the text is not one. */
export function parseUserCredentials(text: string): UserCredentials | undefined {
  const [jwt, seed = parseSeed(text)] = extractBlocks(text);
  if (jwt === undefined || seed === undefined || !looksLikeJwt(jwt) || !seedPattern.test(seed)) return undefined;
  return { jwt, seed };
}

/** Returns the seed in an NKEY file, either on its own line or in a block. Returns undefined if there is none. */
export function parseSeed(text: string): string | undefined {
  return splitLines(text).find((line) => seedPattern.test(line));
}

/** Returns the user JWT in the text, either bare or in a block. Returns undefined if there is none. */
export function parseJwt(text: string): string | undefined {
  const jwt = extractBlocks(text)[0] ?? text.trim();
  return looksLikeJwt(jwt) ? jwt : undefined;
}

function extractBlocks(text: string): string[] {
  return [...splitLines(text).join('\n').matchAll(blockPattern)].map((match) => match[1] ?? '');
}

function splitLines(text: string): string[] {
  return text.split(/\r\n?|\n/).map((line) => line.trim());
}

function looksLikeJwt(text: string): boolean {
  return /^[\w-]+\.[\w-]+\.[\w-]+$/.test(text);
}
