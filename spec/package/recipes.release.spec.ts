import { startCluster } from '../support/cluster/startCluster';
import { describeRecipes } from './support/describeRecipes';

// The programs inherit this. With jest's value "test", kafkajs would have much shorter retries than in production.
process.env['NODE_ENV'] = 'production';

describeRecipes((brokerProperties) =>
  startCluster({ on: 'real', kraft: true, kafka: '4.0.0', brokerProperties }),
);
