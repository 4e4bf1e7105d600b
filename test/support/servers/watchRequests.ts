import { connect, type NatsConnection } from 'nats';

/** Records the subjects of all subsequent JetStream API requests to a server. */
export async function watchRequests(url: string): Promise<{ subjects: string[]; connection: NatsConnection }> {
  const connection = await connect({ servers: url });
  const subjects: string[] = [];
  connection.subscribe('$JS.API.>', { callback: (_, { subject }) => void subjects.push(subject.slice(8)) });
  await connection.flush();
  return { subjects, connection };
}
