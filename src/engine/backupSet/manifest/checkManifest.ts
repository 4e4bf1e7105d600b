import { BackupError, type ErrorCode } from '../../errors';
import type { ArchiveFormat, ConsumerPosition, ConsumerSnapshot, JsonObject } from '../../model';
import { manifestKind, manifestVersion, type Manifest, type ManifestFile, type ManifestStream } from './manifest';
import type { Compared } from '../../results/runResults';
import { JsonMember } from './jsonMember';

/**
 * Validates every value of a parsed manifest and drops unknown members. `path` is the file's path, for error messages.
 *
 * @throws BackupError `notABackup`, `notSupported`, `archiveDamaged`
 */
export async function checkManifest(value: JsonObject, path: string): Promise<Manifest> {
  const root = JsonMember.root(value, path);
  if (value['kind'] !== manifestKind) {
    throw new BackupError(
      'notABackup',
      `${path} is not the manifest of a backup set. It was written by another program.`,
    );
  }
  const version = root.get('version').count();
  if (version > manifestVersion) {
    const next = 'Update the extension to read it.';
    throw new BackupError(
      'notSupported',
      `${path} has version ${version}, but this extension supports versions up to ${manifestVersion}. ${next}`,
    );
  }
  const server = root.get('server');
  const manifest: Manifest = {
    tool: { name: root.get('tool').get('name').text(), version: root.get('tool').get('version').text() },
    context: root.get('context').text(),
    server: {
      name: server.get('name').text(),
      version: server.get('version').text(),
      ...optional('cluster', server.find('cluster')?.text()),
    },
    started: root.get('started').time(),
    finished: root.get('finished').time(),
    options: root.get('options').object(),
    streams: await root.get('streams').longList(streamOf),
    ...optional('mayLackStreams', root.find('mayLackStreams')?.text()),
    // A reason that a later release adds must not make the set unreadable.
    ...optional('safety', root.find('safety')?.text() as Manifest['safety']),
    files: await root.get('files').longList(fileOf),
  };
  await root.get('streams').distinct(manifest.streams, ({ name }) => name);
  await root.get('streams').distinct(manifest.streams, ({ folder }) => folder);
  await root.get('files').distinct(manifest.files, ({ path }) => path);
  return manifest;
}

const outcomes: readonly ManifestStream['outcome'][] = ['backedUp', 'configurationOnly', 'failed', 'cancelled'];

function streamOf(stream: JsonMember): ManifestStream {
  const error = stream.find('error');
  const outcome = stream.get('outcome').oneOf(outcomes);
  const folder = outcome === 'backedUp' ? stream.get('folder').fileName() : undefined;
  const name = stream.get('name');
  return {
    // A stream that was not backed up may have been requested by an invalid name. That name is never used for a
    // restore.
    name: outcome === 'backedUp' ? name.nameOf('stream') : name.text(),
    outcome,
    ...optional('error', error === undefined ? undefined : errorOf(error)),
    ...optional('folder', folder),
    ...optional('configurations', stream.find('configurations')?.count()),
    ...optional('format', stream.find('format')?.oneOf<ArchiveFormat>(['v1', 'v2'])),
    messages: stream.get('messages').count(),
    bytes: stream.get('bytes').count(),
    firstSeq: String(stream.get('firstSeq').sequence()),
    lastSeq: String(stream.get('lastSeq').sequence()),
    consumers: stream.get('consumers').count(),
    archiveBytes: stream.get('archiveBytes').count(),
    uncompressedBytes: stream.get('uncompressedBytes').count(),
    chunks: stream.get('chunks').count(),
    verified: stream.get('verified').oneOf([true, false]),
    ...optional('takenAt', stream.find('takenAt')?.time()),
    ...optional('sample', stream.find('sample')?.object()),
    ...optional('notRestorable', stream.find('notRestorable')?.text()),
    ...optional('announced', stream.find('announced')?.count()),
    ...optional('compared', stream.find('compared')?.oneOf<Compared>(['equal', 'differs', 'notCompared'])),
    ...optional('notComparedBecause', stream.find('notComparedBecause')?.text()),
    ...optional('differsBecause', stream.find('differsBecause')?.text()),
    missingConsumers: stream.get('missingConsumers').list(consumerOf),
  };
}

function errorOf(error: JsonMember): NonNullable<ManifestStream['error']> {
  return {
    code: error.get('code').text() as ErrorCode,
    message: error.get('message').text(),
    ...optional('serverCode', error.find('serverCode')?.count()),
  };
}

function consumerOf(consumer: JsonMember): ConsumerSnapshot {
  const position = consumer.get('position');
  const pair = (name: string) => ({
    consumer: position.get(name).get('consumer').sequence(),
    stream: position.get(name).get('stream').sequence(),
  });
  const checked: ConsumerPosition = {
    delivered: pair('delivered'),
    ackFloor: pair('ackFloor'),
    ackPending: position.get('ackPending').count(),
    ...optional('pending', position.find('pending')?.count()),
    redelivered: position.get('redelivered').count(),
  };
  const name = consumer.get('name').nameOf('consumer');
  const member = consumer.get('config');
  const config = member.configuration('consumer');
  // The request that creates the consumer takes its name from the configuration, so the names must agree.
  for (const field of ['durable_name', 'name']) if (Object.hasOwn(config, field)) member.get(field).oneOf([name, '']);
  return { name, config, position: checked };
}

function fileOf(file: JsonMember): ManifestFile {
  return {
    path: file.get('path').path(),
    size: file.get('size').count(),
    sha256: file.get('sha256').matching(/^[0-9a-f]{64}$/),
  };
}

function optional<K extends string, V>(key: K, value: V | undefined): Partial<Record<K, V>> {
  return value === undefined ? {} : ({ [key]: value } as Record<K, V>);
}
