import assert from 'node:assert/strict';
import { test } from 'node:test';

async function execute(query, variables) {
  const response = await fetch(`http://${process.env.CHAOS_WEB_ADDRESS}/graphql`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ query, variables }),
  });
  assert.equal(response.status, 200);
  const { data, errors } = await response.json();
  assert.equal(errors, undefined);
  return data;
}

test('a new customer orders a product', async () => {
  const customer = 'Ada';
  await execute('mutation AddCustomer($customer: String!) { addCustomer(name: $customer) }', { customer });
  await execute('mutation PlaceOrder($customer: String!) { placeOrder(key: "first", customer: $customer, product: "Teapot") }', { customer });
  const data = await execute('query OrderedProducts($customer: String!) { orderedProducts(customer: $customer) }', { customer });
  assert.deepEqual(data.orderedProducts, ['Teapot']);
});
