import { defineConfig } from '@playwright/test';

export default defineConfig({
  workers: 1,
  use: {
    baseURL: `http://${process.env.CHAOS_WEB_ADDRESS}`,
    launchOptions: {
      executablePath: process.env.CHROMIUM,
      // Chromium would otherwise try to reach the servers of Google, for example for updates.
      args: [`--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${process.env.CHAOS_WEB_HOST}`],
    },
  },
});
