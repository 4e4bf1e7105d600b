// npm run demo: starts a nats-server with sample streams, backs them up from VS Code, then deletes and restores one.
import { launch } from './launch.mjs';

await launch('demo/main.mjs');
