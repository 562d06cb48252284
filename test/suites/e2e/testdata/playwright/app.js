// This shop renders its pages on the server. The arguments are the port and the name of a bug.
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

import pg from 'pg';

const [port, bug] = process.argv.slice(2);

const pool = new pg.Pool({ host: 'localhost', user: 'postgres', connectionTimeoutMillis: 2000, query_timeout: 2000 });
// Without these listeners, a broken connection would end the process.
pool.on('error', console.error);
pool.on('connect', (client) => client.on('error', console.error));

const escapeHTML = (string) => string.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
const page = (status, html) => ({ status, headers: { 'Content-Type': 'text/html' }, body: `<!doctype html><title>Shop</title>${html}` });
const redirect = (location, headers) => ({ status: 303, headers: { Location: location, ...headers } });

async function logIn(form) {
  const token = randomUUID();
  await pool.query('INSERT INTO sessions (token, customer) VALUES ($1, $2)', [token, form.get('customer')]);
  return redirect('/checkout', { 'Set-Cookie': `session=${token}; HttpOnly; Path=/` });
}

async function findCustomer(request) {
  const token = request.headers.cookie?.match(/\bsession=([0-9a-f-]{36})/)?.[1];
  if (!token) return undefined;
  const { rows } = await pool.query('SELECT customer FROM sessions WHERE token = $1', [token]);
  return rows[0]?.customer;
}

// The token of the form is an idempotency key: a second submission stores nothing.
async function storeOrder(customer, form) {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const { rows } = await client.query(
      'INSERT INTO orders (form_token, customer) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING id',
      [form.get('token'), customer],
    );
    if (bug === 'two_commits') {
      await client.query('COMMIT');
      await client.query('BEGIN');
    }
    if (rows.length > 0) {
      await client.query('INSERT INTO order_items (order_id, product) VALUES ($1, $2)', [rows[0].id, form.get('product')]);
    }
    await client.query('COMMIT');
    client.release();
  } catch (error) {
    client.release(error); // The pool closes the connection, so PostgreSQL rolls back.
    throw error;
  }
}

async function listOrders(customer) {
  const { rows } = await pool.query(
    'SELECT product FROM orders JOIN order_items ON order_id = orders.id WHERE customer = $1 ORDER BY orders.id',
    [customer],
  );
  return page(200, `<h1>Orders</h1><ul>${rows.map((row) => `<li>${escapeHTML(row.product)}</li>`).join('')}</ul>`);
}

async function handle(request) {
  const route = `${request.method} ${request.url}`;
  const form = new URLSearchParams(await text(request));
  if (route === 'GET /login') return page(200, '<form method="post"><label>Name <input name="customer"></label><button>Log in</button></form>');
  if (route === 'POST /login') return logIn(form);
  if (!['GET /checkout', 'POST /checkout', 'GET /orders'].includes(route)) return page(404, 'Not found');

  const customer = await findCustomer(request);
  if (!customer) return redirect('/login');
  if (route === 'GET /orders') return listOrders(customer);
  if (route === 'GET /checkout') {
    return page(200, `<form method="post"><input type="hidden" name="token" value="${randomUUID()}">
      <label>Product <input name="product"></label><button>Order</button></form>`);
  }
  await storeOrder(customer, form);
  return redirect('/orders');
}

createServer(async (request, response) => {
  const { status, headers, body } = await handle(request).catch((error) => {
    console.error(error);
    // A form redirects back to itself, so a failure has the same status as a success.
    return request.method === 'POST' ? redirect(request.url) : page(500, 'Try again later');
  });
  response.writeHead(status, headers).end(body);
}).listen(Number(port));
