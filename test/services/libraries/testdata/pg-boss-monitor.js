// Logs texts in the background. Arguments: DATABASE ADDRESS for the front end, or DATABASE for the worker
const { setTimeout } = require('node:timers/promises');
const PgBoss = require('pg-boss');
const { serve, logError } = require('./web');

const [database, address] = process.argv.slice(2);
const connection = { connectionString: database, max: 4, connectionTimeoutMillis: 2000, query_timeout: 2000 };

// An instance whose start has failed cannot be started again.
async function connect(options) {
  for (;;) {
    const boss = new PgBoss({ ...connection, noScheduling: true, ...options });
    boss.on('error', logError);
    try {
      return await boss.start();
    } catch (error) {
      logError(error);
      await boss.stop({ graceful: false, destroy: true }).catch(logError);
      await setTimeout(250);
    }
  }
}

async function runFrontEnd() {
  const boss = await connect({ noSupervisor: true });
  serve(address, {
    async POST(_, text) {
      return { id: await boss.send('texts', { text }, { expireInSeconds: 3, retryLimit: 1000 }) };
    },
    async GET(id) {
      const job = await boss.getJobById(id);
      return { state: job?.state };
    },
  });
}

async function runWorker() {
  const boss = await connect({ maintenanceIntervalSeconds: 2 }); // maintenance retries the jobs of a dead worker
  await boss.work('texts', { batchSize: 500, newJobCheckInterval: 200 }, async (jobs) => {
    console.log(`got ${jobs.length} texts`);
    await boss.complete(jobs.map((job) => job.id));
  });
}

if (address) runFrontEnd();
else runWorker();
