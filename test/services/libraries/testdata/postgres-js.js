// Stores each note with a revision, in one transaction. Arguments: DATABASE ADDRESS
const { default: postgres } = require('postgres');
const { serve } = require('./web');

const [database, address] = process.argv.slice(2);
const sql = postgres(database, { max: 4, connect_timeout: 2, query_timeout: 2, queue_timeout: 2, cancel_timeout: 1, backoff: () => 0.25 });

serve(address, {
  async PUT(id, text) {
    await sql.begin(async (transaction) => {
      await transaction`INSERT INTO notes VALUES (${id}, ${text})`;
      await transaction`INSERT INTO revisions VALUES (${id})`;
    });
    return { id };
  },
  async POST(id) {
    const reserved = await sql.reserve();
    try {
      const ids = [];
      for await (const rows of reserved`SELECT ${id}::text AS id FROM generate_series(1, 5)`.cursor(2)) {
        ids.push(...rows.map((row) => row.id));
      }
      return ids;
    } finally {
      reserved.release();
    }
  },
  async GET(id) {
    const [note] = await sql`SELECT text FROM notes WHERE id = ${id}`;
    return { text: note?.text };
  },
});
