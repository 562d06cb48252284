// Counts words in the background. Arguments: DATABASE ADDRESS for the front end, or DATABASE for the worker
const { Queue, Worker } = require('bullmq');
const { serve, logError } = require('./web');

const [database, address] = process.argv.slice(2);
const connection = {
  url: database,
  connectTimeout: 2000,
  socketTimeout: 8000, // longer than the five seconds for which an idle worker blocks
  maxRetriesPerRequest: null,
  retryStrategy: () => 250,
};

function runFrontEnd() {
  const queue = new Queue('texts', { connection });
  queue.on('error', logError);
  serve(address, {
    async PUT(id, text) {
      const job = await queue.add('count', { text }, { jobId: id, attempts: 1000 });
      return { id: job.id };
    },
    async GET(id) {
      return { state: await queue.getJobState(id) };
    },
  });
}

function runWorker() {
  const options = { connection, concurrency: 8, lockDuration: 3000, stalledInterval: 1000, maxStalledCount: 1000, runRetryDelay: 500 };
  const worker = new Worker('texts', async (job) => job.data.text.split(' ').length, options);
  worker.on('error', logError);
}

if (address) runFrontEnd();
else runWorker();
