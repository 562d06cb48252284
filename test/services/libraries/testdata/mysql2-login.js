// Stores notes in MariaDB. Arguments: DATABASE ADDRESS
const mysql = require('mysql2/promise');
const { serve } = require('./web');

const TIMEOUT = 2000;

const [database, address] = process.argv.slice(2);
const pool = mysql.createPool({ uri: database, connectionLimit: 10, queueLimit: 100, connectTimeout: TIMEOUT });

// A connection stays busy after a timeout, so it must not return to the pool.
async function query(sql, values) {
  const connection = await pool.getConnection();
  try {
    const [rows] = await connection.query({ sql, values, timeout: TIMEOUT });
    connection.release();
    return rows;
  } catch (error) {
    connection.destroy();
    throw error;
  }
}

serve(address, {
  async PUT(id, text) {
    await query('REPLACE INTO notes VALUES (?, ?)', [id, text]);
    return { id };
  },
  async GET(id) {
    const rows = await query('SELECT text FROM notes WHERE id = ?', [id]);
    return rows[0] ?? {};
  },
});
