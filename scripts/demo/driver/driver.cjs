// Runs in the demo's VS Code alongside the real extension. Connects to scripts/demo and executes the commands it sends.
const { connect } = require('node:net');
const { createInterface } = require('node:readline');
const { commands } = require('vscode');

function activate() {
  void commands.executeCommand('workbench.view.extension.jetstream');
  const [port, token] = (process.env['JETSTREAM_DEMO_LINK'] ?? '').split(':');
  if (!port) return;
  const socket = connect(Number(port), '127.0.0.1', () => send({ token }));
  // An error means that the demo has exited or that another window of this VS Code is running the commands.
  socket.on('error', () => socket.destroy());
  createInterface({ input: socket }).on('line', (line) => void carryOut(JSON.parse(line)));

  function send(message) {
    socket.write(`${JSON.stringify(message)}\n`);
  }

  async function carryOut({ id, command, options }) {
    try {
      send({ id, result: await commands.executeCommand(command, options) });
    } catch (error) {
      send({ id, error: { message: error.message, code: error.code } });
    }
  }
}

module.exports = { activate };
