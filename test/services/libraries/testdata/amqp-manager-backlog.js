// Sends notes through an outbox and a queue. Arguments: web DATABASE ADDRESS, relay DATABASE BROKER, or consumer DATABASE BROKER
const { setTimeout: sleep } = require('node:timers/promises');
const amqp = require('amqp-connection-manager');
const { Pool } = require('pg');
const { serve, logError } = require('./web');

const [role, database, address] = process.argv.slice(2);
const pool = new Pool({ connectionString: database, connectionTimeoutMillis: 2000, query_timeout: 2000 });
pool.on('error', logError);

function runFrontEnd() {
  serve(address, {
    async PUT(id, text) {
      await pool.query('INSERT INTO notes (id, text) VALUES ($1, $2) ON CONFLICT DO NOTHING', [id, text]);
      return { id };
    },
    async GET(id) {
      const { rows } = await pool.query('SELECT state FROM notes WHERE id = $1', [id]);
      return rows[0] ?? {};
    },
  });
}

function openChannel(setup) {
  const connection = amqp.connect([address], { reconnectTimeInSeconds: 1, connectionOptions: { timeout: 2000 } });
  connection.on('disconnect', ({ err }) => logError(err));
  const channel = connection.createChannel({
    json: true,
    async setup(raw) {
      await raw.assertQueue('notes', { durable: true });
      await setup?.(raw);
    },
  });
  return channel.on('error', logError);
}

async function runRelay() {
  const channel = openChannel();
  for (;;) {
    try {
      const { rows } = await pool.query("SELECT id, text FROM notes WHERE state = 'new'");
      await Promise.all(rows.map((note) => channel.sendToQueue('notes', note, { persistent: true })));
      await pool.query("UPDATE notes SET state = 'sent' WHERE state = 'new' AND id = ANY($1)", [rows.map((note) => note.id)]);
    } catch (error) {
      logError(error);
    }
    await sleep(100);
  }
}

function runConsumer() {
  async function deliver(message) {
    try {
      await pool.query("UPDATE notes SET state = 'delivered' WHERE id = $1", [JSON.parse(message.content).id]);
      return true;
    } catch (error) {
      logError(error);
      await sleep(250);
      return false;
    }
  }

  // A delivery tag is valid only on the channel that has brought the message.
  openChannel(async (raw) => {
    await raw.prefetch(32);
    await raw.consume('notes', (message) => {
      deliver(message)
        .then((isDone) => (isDone ? raw.ack(message) : raw.nack(message)))
        .catch(logError);
    });
  });
}

({ web: runFrontEnd, relay: runRelay, consumer: runConsumer })[role]();
