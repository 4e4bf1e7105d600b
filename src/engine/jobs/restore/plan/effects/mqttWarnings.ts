/**
 * The symptoms of changing one of a running server's MQTT streams. The server reads these streams when the
 * first MQTT client connects, and from then on relies on its own copy of their state (measured on 2.9.10 and 2.15.2).
 * It keeps no such copy of `$MQTT_qos2in`.
 */
const symptomsByStream = new Map([
  ['$MQTT_rmsgs', 'MQTT subscribers may receive outdated retained messages, or none'],
  ['$MQTT_sess', 'the server may disconnect MQTT clients whose session has changed since the backup'],
  ['$MQTT_msgs', 'MQTT subscriptions with QoS 1 or 2 may receive no messages'],
  ['$MQTT_out', 'MQTT deliveries with QoS 2 may not complete'],
]);

/** Streams that refer to each other: a session names its consumers in the other two streams. */
const sessionStreams = ['$MQTT_sess', '$MQTT_msgs', '$MQTT_out'];

/** Returns the advice to restart the server after one of its MQTT streams is restored. Returns nothing for other streams. */
export function describeMqttRestart(stream: string): string[] {
  const symptom = symptomsByStream.get(stream);
  if (symptom === undefined) return [];
  return [
    `Restart the server, or every server of a cluster, after restoring ${stream}, unless no MQTT client has connected ` +
      `since it started. Until then, ${symptom}.`,
  ];
}

/**
 * Returns what the user must do after restoring one of the server's MQTT streams. Returns nothing for other streams.
 *
 * @param restored Names of all streams that the run restores.
 * @param existing Names of the streams on the server.
 */
export function describeMqttRestore(
  stream: string,
  restored: ReadonlySet<string>,
  existing: ReadonlySet<string>,
): string[] {
  const restart = describeMqttRestart(stream);
  const isLeftOut = (name: string) => !restored.has(name) && (existing.has(name) || name !== '$MQTT_out');
  const leftOut = sessionStreams.includes(stream) ? sessionStreams.filter(isLeftOut) : [];
  if (leftOut.length === 0) return restart;
  const together =
    `Restore ${leftOut.join(' and ')} from the same backup as ${stream}. Otherwise, MQTT sessions and their consumers ` +
    'may not match, and those subscriptions receive no messages even after a restart.';
  return [...restart, together];
}

/** Returns a warning for the deletion of one of the server's MQTT streams. Returns nothing for other streams. */
export function describeMqttDeletion(stream: string): string[] {
  if (!symptomsByStream.has(stream) && stream !== '$MQTT_qos2in') return [];
  return [`The server needs ${stream} for MQTT clients, and does not create it again until it restarts.`];
}
