import { expect, test } from '@playwright/test';

test('a customer logs in and orders a product', async ({ page }) => {
  await page.goto('/login');
  await page.getByLabel('Name').fill('Ada');
  await page.getByRole('button', { name: 'Log in' }).click();
  await expect(page).toHaveURL('/checkout');

  await page.getByLabel('Product').fill('Teapot');
  await page.getByRole('button', { name: 'Order' }).click();
  await expect(page).toHaveURL('/orders');
  await expect(page.getByRole('listitem')).toHaveText(['Teapot']);
});
