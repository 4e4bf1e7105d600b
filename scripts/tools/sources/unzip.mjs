import { crc32, inflateRawSync } from 'node:zlib';

/**
 * Returns the content of one file in a zip archive, without relying on an installed `unzip`. Throws if the file is
 * missing or its checksum is wrong.
 * @param {Buffer} zip
 * @param {(name: string) => boolean} matchesName
 * @returns {Buffer}
 */
export function fileInZip(zip, matchesName) {
  for (const { name, at } of readZipEntries(zip)) if (matchesName(name)) return readEntryContent(zip, at, name);
  throw new Error('the file is not in the zip archive');
}

/**
 * Returns the names of all files in a zip archive.
 * @param {Buffer} zip
 * @returns {string[]}
 */
export function namesInZip(zip) {
  return [...readZipEntries(zip)].map((entry) => entry.name).filter((name) => !name.endsWith('/'));
}

/**
 * Yields the name and offset of each central directory entry.
 * @param {Buffer} zip
 */
function* readZipEntries(zip) {
  const end = zip.lastIndexOf(Buffer.from('PK\x05\x06', 'latin1'));
  if (end < 0) throw new Error('not a zip archive');
  let at = zip.readUInt32LE(end + 16);
  for (let remainingEntries = zip.readUInt16LE(end + 10); remainingEntries > 0; remainingEntries--) {
    const nameLength = zip.readUInt16LE(at + 28);
    yield { name: zip.toString('utf8', at + 46, at + 46 + nameLength), at };
    at += 46 + nameLength + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32);
  }
}

/**
 * @param {Buffer} zip
 * @param {number} entry Offset of the file's central directory entry.
 * @param {string} name
 */
function readEntryContent(zip, entry, name) {
  const method = zip.readUInt16LE(entry + 10);
  const checksum = zip.readUInt32LE(entry + 16);
  const packedSize = zip.readUInt32LE(entry + 20);
  const header = zip.readUInt32LE(entry + 42);
  const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28);
  const packed = zip.subarray(start, start + packedSize);
  if (method !== 0 && method !== 8)
    throw new Error(`${name} in the zip archive uses unsupported compression method ${method}`);
  const content = method === 0 ? packed : inflateRawSync(packed);
  if (crc32(content) !== checksum) throw new Error(`${name} in the zip archive is damaged`);
  return content;
}
