/**
 * Folders and files whose tests reuse nothing. Each file has its own process, each operation new threads, and each run of
 * the tool a new process.
 */
export const isolatedAreas = [
  // The engine redacts the secrets that a thread has seen, so an earlier test or operation could hide a leak.
  'server/automation/secretPipes',
  'server/automation/staysEncrypted',
  'server/automation/userHabits',
  'server/connection/connectTls',
  'server/connection/credentials',
  'server/connection/hostedCredentials',
  'server/connection/secretRedaction',
  'server/connection/socksProxy',
  'server/connection/webSocket',
  'server/drill/drillServer',
  'server/drill/outcomes',
  'server/encryption',
  'server/storage/toolProxy',
  'unit/contexts/secretRedaction',
  // A thread reads these settings once.
  'server/connection/systemAuthorities',
  'server/storage/storageAccess',
  'unit/storage/proxyTransport',
  // These test how the shipped bundle starts.
  'server/automation/commandLineTool',
  'server/automation/compileCache',
  'server/automation/processLimits',
  // These count threads, or measure memory or open handles.
  'server/backup/overlap',
  'server/connection/connect',
  'unit/archive/hostile',
  'unit/transfer/threads',
];
