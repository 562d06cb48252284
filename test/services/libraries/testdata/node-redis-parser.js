// Stores notes in Redis. Arguments: DATABASE ADDRESS
const { promisify } = require('node:util');
const redis = require('redis');
const { serve, logError } = require('./web');

const [database, address] = process.argv.slice(2);
const client = redis.createClient(database, { enable_offline_queue: false, no_ready_check: true, retry_strategy: () => 100 });
client.on('error', logError);
const get = promisify(client.get).bind(client);
const set = promisify(client.set).bind(client);

// The library has no timeout for commands, so a heartbeat replaces a connection that has been silent for three seconds.
const watchdog = setInterval(() => client.stream.destroy(), 3000);
setInterval(() => {
  client.ping((error) => {
    if (!error) watchdog.refresh();
  });
}, 1000);

serve(address, {
  async PUT(id, text) {
    await set(`note:${id}`, text);
    return { id };
  },
  async GET(id) {
    return { text: await get(`note:${id}`) };
  },
});
