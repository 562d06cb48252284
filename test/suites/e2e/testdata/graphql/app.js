// This GraphQL server takes orders. The arguments are the port and the name of a bug.
// Yoga reports an error of a resolver with the status 200 and the field "errors".
import { createServer } from 'node:http';

import { createSchema, createYoga } from 'graphql-yoga';
import pg from 'pg';

const [port, bug] = process.argv.slice(2);

const pool = new pg.Pool({ host: 'localhost', user: 'postgres', connectionTimeoutMillis: 2000, query_timeout: 2000 });
// Without these listeners, a broken connection would end the process.
pool.on('error', console.error);
pool.on('connect', (client) => client.on('error', console.error));

const typeDefs = `
  type Query {
    orderedProducts(customer: String!): [String!]!
  }
  type Mutation {
    addCustomer(name: String!): String!
    placeOrder(key: String!, customer: String!, product: String!): String!
  }
`;

async function orderedProducts(_, { customer }) {
  const { rows } = await pool.query(
    'SELECT product FROM orders JOIN order_items ON order_id = orders.id WHERE customer = $1 ORDER BY orders.id',
    [customer],
  );
  return rows.map((row) => row.product);
}

async function addCustomer(_, { name }) {
  await pool.query('INSERT INTO customers (name) VALUES ($1) ON CONFLICT DO NOTHING', [name]);
  return name;
}

// The key is an idempotency key: a second call with it stores nothing.
async function placeOrder(_, { key, customer, product }) {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const { rows } = await client.query('INSERT INTO orders (key, customer) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING id', [key, customer]);
    if (bug === 'two_commits') {
      await client.query('COMMIT');
      await client.query('BEGIN');
    }
    if (rows.length > 0) {
      await client.query('INSERT INTO order_items (order_id, product) VALUES ($1, $2)', [rows[0].id, product]);
    }
    await client.query('COMMIT');
    client.release();
    return key;
  } catch (error) {
    // If the rollback fails too, the pool closes the connection.
    await client.query('ROLLBACK').then(() => client.release(), client.release);
    throw error;
  }
}

const resolvers = { Query: { orderedProducts }, Mutation: { addCustomer, placeOrder } };
createServer(createYoga({ schema: createSchema({ typeDefs, resolvers }) })).listen(Number(port));
