// Preloaded into Node.js for Windows. Wine takes TEMP and USERPROFILE from its registry, so they cannot be inherited.
Object.assign(process.env, JSON.parse(process.env['JETSTREAM_TEST_WINDOWS_ENV'] ?? '{}'));
// Threads and child processes also preload this file, and must keep the values that a test gives them.
delete process.env['JETSTREAM_TEST_WINDOWS_ENV'];
