/**
 * A minimal member for the fence tests: member.ts PORT [ADDRESS]. The member listens, keeps a connection to ADDRESS,
 * sends heartbeats on it, and reconnects when it breaks. It prints its PID, then one connection event per line.
 */
import { createServer, connect as open } from 'node:net';

const HEARTBEAT_MS = 200;
const RECONNECT_DELAY_MS = 50;

const [port = '0', address] = process.argv.slice(2);
const printLine = (line: string): void => void process.stdout.write(`${line}\n`);

printLine(`pid ${process.pid}`);
const server = createServer((socket) => socket.on('error', () => {}).resume());
server.listen(Number(port), '::', () => printLine('listening'));

const connect = (to: string): void => {
  const socket = open(Number(port), to);
  let isUp = false;
  const heartbeat = setInterval(() => socket.write('.'), HEARTBEAT_MS);
  socket.once('connect', () => {
    isUp = true;
    printLine('connected');
  });
  socket.on('error', (error: NodeJS.ErrnoException) => {
    printLine(isUp ? `lost:${error.code}` : `refused:${error.code}`);
  });
  socket.once('close', () => {
    clearInterval(heartbeat);
    setTimeout(() => connect(to), RECONNECT_DELAY_MS);
  });
};
if (address !== undefined) connect(address);
