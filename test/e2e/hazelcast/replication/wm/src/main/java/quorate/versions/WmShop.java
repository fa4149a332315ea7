package quorate.versions;

import com.hazelcast.config.Config;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.web.SessionListener;
import com.hazelcast.web.WebFilter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import javax.servlet.http.HttpServlet;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import javax.servlet.http.HttpSession;
import org.apache.catalina.Context;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.descriptor.web.FilterDef;
import org.apache.tomcat.util.descriptor.web.FilterMap;

/** A shop with the paths of the lab's plain API server, whose sessions hazelcast-wm keeps in the map `_web_My Shop`. */
public final class WmShop extends HttpServlet {
  private static final String INSTANCE = "shop";

  public static void main(String[] arguments) throws Exception {
    Map<String, String> environment = System.getenv();
    Hazelcast.newHazelcastInstance(config(environment));
    Tomcat tomcat = new Tomcat();
    tomcat.setPort(8080);
    tomcat.getConnector().setProperty("address", environment.get("ADDRESS"));
    Context context = tomcat.addContext("", null);
    context.setDisplayName("My Shop");
    context.addApplicationListener(SessionListener.class.getName());
    FilterDef filter = new FilterDef();
    filter.setFilterName("hazelcast");
    filter.setFilterClass(WebFilter.class.getName());
    filter.addInitParameter("instance-name", INSTANCE);
    filter.addInitParameter("sticky-session", "false");
    filter.addInitParameter("cookie-name", "session");
    context.addFilterDef(filter);
    FilterMap everywhere = new FilterMap();
    everywhere.setFilterName("hazelcast");
    everywhere.addURLPattern("/*");
    context.addFilterMap(everywhere);
    Tomcat.addServlet(context, "shop", new WmShop());
    context.addServletMappingDecoded("/", "shop");
    tomcat.start();
    tomcat.getServer().await();
  }

  private static Config config(Map<String, String> environment) {
    Config config = new Config(INSTANCE).setClusterName(environment.get("CLUSTER_NAME"));
    config.setProperty("hazelcast.phone.home.enabled", "false");
    config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface(environment.get("ADDRESS"));
    JoinConfig join = config.getNetworkConfig().getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    String format = environment.getOrDefault("SESSION_FORMAT", "BINARY");
    config.getMapConfig("default").setInMemoryFormat(InMemoryFormat.valueOf(format));
    // The filter uses an existing instance as it is, so without this its sessions would never expire from the map.
    config.getMapConfig("default").setMaxIdleSeconds(30 * 60);
    return config;
  }

  @Override
  protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
    String path = request.getRequestURI();
    if (path.equals("/about")) {
      return;
    }
    if (path.equals("/login")) {
      request.getSession(true).setAttribute("user", "somebody");
      return;
    }
    HttpSession session = request.getSession(false);
    if (session == null || session.getAttribute("user") == null) {
      response.setStatus(401);
    } else if (path.equals("/logout")) {
      session.invalidate();
    } else if (request.getMethod().equals("PUT")) {
      session.setAttribute("cart", new String(request.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    } else {
      response.getWriter().print(session.getAttribute("cart"));
    }
  }
}
