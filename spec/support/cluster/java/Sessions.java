import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;

/**
 * Lists and ends ZooKeeper sessions through the JMX beans that the servers of this JVM register for their connections.
 */
final class Sessions {
  private static final MBeanServer BEANS = ManagementFactory.getPlatformMBeanServer();

  private Sessions() {}

  /**
   * Returns one line per connected session, with these tab-separated fields: the session id, the timeout in ms, and the
   * paths of the session's ephemeral nodes.
   */
  static List<String> list() throws JMException {
    List<String> sessions = new ArrayList<>();
    for (ObjectName bean : beans()) {
      try {
        StringBuilder line = new StringBuilder(id(bean)).append('\t').append(BEANS.getAttribute(bean, "SessionTimeout"));
        for (String path : (String[]) BEANS.getAttribute(bean, "EphemeralNodes")) line.append('\t').append(path);
        sessions.add(line.toString());
      } catch (JMException closedMeanwhile) {
        // The connection closed after beans() had listed it, so skip it.
      }
    }
    return sessions;
  }

  /** Calls a JMX operation (terminateSession or terminateConnection) on the session whose id is `wanted`. */
  static void invoke(String operation, String wanted) throws JMException {
    for (ObjectName bean : beans()) {
      if (id(bean).equalsIgnoreCase(wanted)) {
        BEANS.invoke(bean, operation, null, null);
        return;
      }
    }
    throw new IllegalArgumentException("no server has a connection of session " + wanted);
  }

  private static String id(ObjectName bean) {
    try {
      return (String) BEANS.getAttribute(bean, "SessionId");
    } catch (JMException closedMeanwhile) {
      return "";
    }
  }

  /**
   * Returns the JMX beans of all client connections. Such a bean has "Connections" in its name and has a session id.
   */
  private static List<ObjectName> beans() throws JMException {
    List<ObjectName> connections = new ArrayList<>();
    for (ObjectName name : BEANS.queryNames(new ObjectName("org.apache.ZooKeeperService:*"), null)) {
      if (name.getKeyPropertyList().containsValue("Connections") && !id(name).isEmpty()) connections.add(name);
    }
    return connections;
  }
}
