import { findCoordinator } from '../../../lib/cluster/findCoordinator';
import { errorText } from '../../../lib/common/errorText';
import { orError } from '../../../lib/common/orError';
import { startCluster } from '../../support/cluster/startCluster';
import { clusterOf } from '../fetch/support/parts';

it.each([
  [2, true],
  [3, false],
])(
  'the advice about a missing coordinator counts %i brokers that became known after the failure',
  async (brokers, namesFactor) => {
    await using servers = await startCluster({ brokers, topics: { t: 1 } });
    servers.failNextRequest({
      api: 'FindCoordinator',
      errorCode: 'COORDINATOR_NOT_AVAILABLE',
      times: brokers,
    });
    const cluster = clusterOf(servers.brokers.map((endpoint) => ({ endpoint })));
    const { signal } = new AbortController();
    try {
      const error = await orError(findCoordinator(cluster, 'g', { signal }));
      await cluster.refresh('all', { signal });
      const text = errorText(cluster.hints.addTo(error));
      expect(text).toContain('COORDINATOR_NOT_AVAILABLE');
      expect(text.includes('offsets.topic.replication.factor')).toBe(namesFactor);
    } finally {
      cluster.close();
    }
  },
);
