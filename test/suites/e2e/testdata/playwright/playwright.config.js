import { defineConfig } from '@playwright/test';

export default defineConfig({
  workers: 1,
  use: {
    baseURL: `http://${process.env.CHAOS_WEB_ADDRESS}`,
    launchOptions: { executablePath: process.env.CHROMIUM },
  },
});
