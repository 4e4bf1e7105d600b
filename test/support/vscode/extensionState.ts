import { EventEmitter, type Memento, type SecretStorage, type SecretStorageChangeEvent } from 'vscode';

/** Creates an in-memory Memento for a test. */
export function createInMemoryMemento(): Memento {
  const values = new Map<string, unknown>();
  return {
    keys: () => [...values.keys()],
    get: (key: string, defaultValue?: unknown) => values.get(key) ?? defaultValue,
    update: (key: string, value: unknown) => Promise.resolve(void values.set(key, value)),
  } as Memento;
}

/** Creates an in-memory SecretStorage for a test. All listeners are notified of each change, as VS Code windows are. */
export function createSecretStorage(): SecretStorage {
  const values = new Map<string, string>();
  const changes = new EventEmitter<SecretStorageChangeEvent>();
  const notifyChange = (key: string) => Promise.resolve(changes.fire({ key }));
  return {
    keys: () => Promise.resolve([...values.keys()]),
    get: (key) => Promise.resolve(values.get(key)),
    store: (key, value) => (values.set(key, value), notifyChange(key)),
    delete: (key) => (values.delete(key), notifyChange(key)),
    onDidChange: changes.event,
  } as SecretStorage;
}
