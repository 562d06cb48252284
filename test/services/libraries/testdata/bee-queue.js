// Counts words in the background. Arguments: DATABASE ADDRESS for the front end, or DATABASE for the worker
const Queue = require('bee-queue');
const { serve, logError } = require('./web');

const [database, address] = process.argv.slice(2);
const redis = { url: database, retry_strategy: () => 250, socket_initial_delay: 2000 }; // the delay of TCP keep-alive
const queue = new Queue('texts', { redis, isWorker: !address, getEvents: false, storeJobs: false, stallInterval: 1000 });
queue.on('error', logError);

function runFrontEnd() {
  serve(address, {
    async PUT(id, text) {
      await queue.createJob({ text }).setId(id).retries(1000).save();
      return { id };
    },
    async GET(id) {
      const job = await queue.getJob(id);
      return { state: job?.status };
    },
  });
}

function runWorker() {
  queue.process(8, async (job) => job.data.text.split(' ').length);
  queue.checkStalledJobs(1000, (error) => error && logError(error));
}

queue.ready().then(address ? runFrontEnd : runWorker);
