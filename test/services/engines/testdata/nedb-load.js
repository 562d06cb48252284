const { promisify } = require('node:util');
const Datastore = require('nedb');
const { serve } = require('./web');

const [dir, address] = process.argv.slice(2);
const db = new Datastore({ filename: `${dir}/data.db` });
const call = (method, ...args) => promisify(db[method]).apply(db, args);

const handlers = {
  async PUT(key, value) {
    await call('update', { key }, { key, value }, { upsert: true });
  },
  async DELETE(key) {
    await call('remove', { key }, {});
  },
  async GET(key) {
    const row = await call('findOne', { key });
    return row && row.value;
  },
  async list() {
    const rows = await call('find', {});
    return Object.fromEntries(rows.map((row) => [row.key, row.value]));
  },
};

db.ensureIndex({ fieldName: 'key' });
call('loadDatabase').then(() => serve(address, handlers));
