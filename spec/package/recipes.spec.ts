import { startCluster } from '../support/cluster/startCluster';
import { describeRecipes } from './support/describeRecipes';

describeRecipes((brokerProperties) => startCluster({ kafka: '4', brokerProperties }));
