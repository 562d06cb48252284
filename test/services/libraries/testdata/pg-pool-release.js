// Stores notes in PostgreSQL. Arguments: DATABASE ADDRESS
const { Client } = require('pg');
const Pool = require('pg-pool');
const { serve, logError } = require('./web');

const TIMEOUT = 2000;

const [database, address] = process.argv.slice(2);
const pool = new Pool({ connectionString: database, connectionTimeoutMillis: TIMEOUT }, Client);
pool.on('error', logError);
pool.on('connect', (client) => client.on('error', logError));

// A connection stays busy after query_timeout, so a timer ends it instead.
async function inTransaction(statement, values) {
  const client = await pool.connect();
  const timer = setTimeout(() => client.end(), TIMEOUT);
  try {
    await client.query('BEGIN');
    const { rows } = await client.query(statement, values);
    await client.query('COMMIT');
    return rows;
  } catch (error) {
    await client.query('ROLLBACK');
    throw error;
  } finally {
    clearTimeout(timer);
    client.release();
  }
}

serve(address, {
  async PUT(id, text) {
    await inTransaction('INSERT INTO notes VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET text = excluded.text', [id, text]);
    return { id };
  },
  async GET(id) {
    const rows = await inTransaction('SELECT text FROM notes WHERE id = $1', [id]);
    return rows[0] ?? {};
  },
});
