/** Maximum number of characters, so that the name fits in 255 bytes of UTF-8. */
const maxFileNameLength = 60;

/** Returns a file name to propose for a key or object. It is valid on all platforms, and is neither a path nor hidden. */
export function fileNameOf(entryName: string): string {
  const lastSegment = entryName.split(/[/\\]/).findLast((segment) => segment !== '') ?? '';
  const characters = Array.from(lastSegment.replace(/[\p{C}\p{Zl}\p{Zp}<>:"|?*]/gu, '_'));
  // Keep the end, which has the extension.
  const name = characters
    .slice(-maxFileNameLength)
    .join('')
    .replace(/^[.\s]+|[.\s]+$/g, '');
  if (name === '') return 'value';
  return /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)/i.test(name) ? `_${name}` : name;
}
