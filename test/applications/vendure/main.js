// Starts a part of a small Vendure shop: node main.js populate | migrate | server | worker
process.env.VENDURE_DISABLE_TELEMETRY = 'true';
const fs = require('fs');
const path = require('path');
const load = require('module').createRequire(path.join(__dirname, '../../../bin/tools/vendure/'));
const vendure = load('@vendure/core');
const {BullMQJobQueuePlugin} = load('@vendure/job-queue-plugin/package/bullmq');

const config = {
  apiOptions: {port: Number(process.env.PORT ?? 3000)},
  authOptions: {tokenMethod: 'bearer', superadminCredentials: {identifier: 'admin', password: 'made-up-password'}},
  dbConnectionOptions: {
    type: 'postgres',
    url: `postgres://postgres@${process.env.DB ?? 'localhost:5432'}/postgres`,
    synchronize: false,
    migrations: [path.resolve('migrations/*.js')],
    extra: {keepAlive: true, keepAliveInitialDelayMillis: 2000, connectionTimeoutMillis: 10000},
  },
  paymentOptions: {paymentMethodHandlers: [vendure.dummyPaymentHandler]},
  plugins: [vendure.DefaultSearchPlugin.init({bufferUpdates: false, indexStockStatus: true})],
};

function useRedis() {
  const [host, port] = process.env.REDIS.split(':');
  config.plugins.push(BullMQJobQueuePlugin.init({
    connection: {host, port: Number(port), maxRetriesPerRequest: null, keepAlive: 2000},
    workerOptions: {lockDuration: 10000, stalledInterval: 3000, maxStalledCount: 20},
    setRetries: () => 50,
    setBackoff: () => ({type: 'fixed', delay: 1000}),
  }));
}

// Vendure ships no migrations: each project generates its own, in TypeScript.
async function migrate() {
  if (!fs.existsSync('migrations')) {
    const file = await vendure.generateMigration(config, {name: 'initial', outputDir: 'migrations'});
    const source = fs.readFileSync(file, 'utf8')
      .replace(/^import .*/m, '')
      .replace(/export class (\w+) implements \w+/, 'exports.$1 = class $1')
      .replace(/public (async \w+)\(queryRunner: QueryRunner\): Promise<any>/g, '$1(queryRunner)');
    fs.writeFileSync(file.replace(/\.ts$/, '.js'), source);
  }
  await vendure.runMigrations(config);
}

async function populate() {
  await migrate();
  const app = await vendure.bootstrap(config);
  await app.get(vendure.Populator).populateInitialData({
    defaultLanguage: 'en',
    defaultZone: 'Europe',
    countries: [{name: 'Austria', code: 'AT', zone: 'Europe'}],
    taxRates: [{name: 'Standard', percentage: 20}],
    shippingMethods: [{name: 'Post', price: 500}],
    paymentMethods: [{name: 'card', handler: {code: 'dummy-payment-handler', arguments: [{name: 'automaticSettle', value: 'true'}]}}],
    collections: [],
  });
  await app.close();
}

const parts = {
  migrate,
  populate: () => (useRedis(), populate()).then(() => process.exit()),
  server: () => (useRedis(), vendure.bootstrap(config)),
  worker: () => (useRedis(), vendure.bootstrapWorker(config)).then(worker => worker.startJobQueue()),
};
parts[process.argv[2]]().catch(error => {
  console.error(error);
  process.exit(1);
});
