package quorate.lab;

import com.hazelcast.config.AttributeConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.IndexConfig;
import com.hazelcast.config.IndexType;
import com.hazelcast.config.MapConfig;
import com.hazelcast.core.HazelcastInstance;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.crypto.password.NoOpPasswordEncoder;
import org.springframework.security.crypto.password.PasswordEncoder;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.session.hazelcast.HazelcastIndexedSessionRepository;
import org.springframework.session.hazelcast.PrincipalNameExtractor;

/** Spring Boot with Spring Session, Spring Security and Actuator, set up as their guides describe. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(ShopPages.class)
public class SpringShop {
  private static final String MAP = HazelcastIndexedSessionRepository.DEFAULT_SESSION_MAP_NAME;
  private static final String PRINCIPAL = HazelcastIndexedSessionRepository.PRINCIPAL_NAME_ATTRIBUTE;
  private static final Settings SETTINGS = Settings.from(System.getenv());

  public static void main(String[] arguments) throws InterruptedException {
    System.setProperty(Cluster.SESSIONS_PROPERTY, MAP);
    Thread.sleep(SETTINGS.bootDelayMs());
    SpringApplication.run(SpringShop.class, arguments);
  }

  @Bean
  Config hazelcastConfig() {
    Config config = Cluster.config(SETTINGS);
    // Spring Session gives each entry its own time to live.
    MapConfig sessions = config.getMapConfig(MAP).setTimeToLiveSeconds(0);
    sessions.addAttributeConfig(new AttributeConfig(PRINCIPAL, PrincipalNameExtractor.class.getName()));
    sessions.addIndexConfig(new IndexConfig(IndexType.HASH, PRINCIPAL));
    FolderStore.configFrom(System.getenv()).ifPresent(sessions::setMapStoreConfig);
    return config;
  }

  @Bean
  ApplicationRunner afterStartup(HazelcastInstance hazelcast) {
    return arguments -> {
      // Servers that share a host in a test cannot all listen on its loopback port.
      if (!"off".equals(System.getenv("FAULT_SWITCHES"))) {
        FaultSwitches.listen(hazelcast);
      }
      AdminPort.listen(hazelcast, SETTINGS.address());
      if ("on".equals(System.getenv("WARM_UP"))) {
        WarmUp.run("http://" + SETTINGS.address() + ":8080");
      }
    };
  }

  /** The lab's users record which server responded. The filter also applies the server's load. */
  @Bean
  FilterRegistrationBean<Filter> servedBy() {
    Filter filter =
        (request, response, chain) -> {
          ((HttpServletResponse) response).setHeader("X-Served-By", SETTINGS.address());
          if (isAdmitted((HttpServletRequest) request)) {
            chain.doFilter(request, response);
          } else {
            ((HttpServletResponse) response).setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
          }
        };
    FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>(filter);
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
    return registration;
  }

  private static boolean isAdmitted(HttpServletRequest request) {
    try {
      return Demand.admits("/readyz".equals(request.getRequestURI()));
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Bean
  SecurityFilterChain security(HttpSecurity http) throws Exception {
    return http.authorizeHttpRequests(
            requests ->
                requests
                    // Otherwise a server error would redirect to the login and look like a logout.
                    .dispatcherTypeMatchers(DispatcherType.ERROR)
                    .permitAll()
                    .requestMatchers("/actuator/**", "/about", "/readyz")
                    .permitAll()
                    .anyRequest()
                    .authenticated())
        .formLogin(Customizer.withDefaults())
        .build();
  }

  /** Reports what the connection pool knows, without a query. So a stalled database does not block it. */
  @Bean
  HealthIndicator database() {
    return () -> (Database.isDown() ? Health.down() : Health.up()).build();
  }

  @Bean
  UserDetailsService users() {
    return name -> User.withUsername(name).password("lab").roles("USER").build();
  }

  /** Hashing passwords would take CPU from the other members on the machine. */
  @Bean
  @SuppressWarnings("deprecation")
  PasswordEncoder passwords() {
    return NoOpPasswordEncoder.getInstance();
  }
}
