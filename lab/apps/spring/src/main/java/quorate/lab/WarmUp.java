package quorate.lab;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Uses the shop as one user before the server reports that it is ready. A production server has run for hours when a fault strikes,
 * and has cores of its own. The lab's servers are seconds old and share theirs, so they cannot afford to interpret every request.
 */
final class WarmUp {
  /** HotSpot compiles a method after 200 calls (`Tier3InvocationThreshold`). */
  private static final int REQUESTS = 400;

  private static final int WRITE_EVERY = 5;
  private static final int TIMEOUT_MS = 20_000;
  private static final Pattern TOKEN = Pattern.compile("name=\"_csrf\" type=\"hidden\" value=\"([^\"]+)\"");

  private final String origin;
  private String cookie = "";
  private String token = "";

  private WarmUp(String origin) {
    this.origin = origin;
  }

  /** A server whose cluster is failing starts cold. */
  static void run(String origin) {
    try {
      new WarmUp(origin).shop();
    } catch (IOException error) {
      System.err.println("warm-up ended early: " + error);
    }
  }

  private void shop() throws IOException {
    send("GET", "/login", null);
    send("POST", "/login", "username=warm-up&password=lab&_csrf=" + URLEncoder.encode(token, StandardCharsets.UTF_8));
    send("GET", "/", null);
    for (int n = 0; n < REQUESTS; n++) {
      boolean isWrite = n % WRITE_EVERY == 0;
      send(isWrite ? "PUT" : "GET", "/session", isWrite ? "cart " + n : null);
    }
    send("POST", "/logout", "");
  }

  private void send(String method, String path, String body) throws IOException {
    var connection = (HttpURLConnection) URI.create(origin + path).toURL().openConnection();
    connection.setRequestMethod(method);
    connection.setInstanceFollowRedirects(false);
    connection.setReadTimeout(TIMEOUT_MS);
    connection.setRequestProperty("Cookie", cookie);
    connection.setRequestProperty("X-CSRF-Token", token);
    if (method.equals("PUT")) {
      connection.setRequestProperty("Content-Type", "text/plain");
    }
    if (body != null) {
      connection.setDoOutput(true);
      connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    }
    try (InputStream page = connection.getInputStream()) {
      Matcher found = TOKEN.matcher(new String(page.readAllBytes(), StandardCharsets.UTF_8));
      token = found.find() ? found.group(1) : token;
    }
    String set = connection.getHeaderField("Set-Cookie");
    cookie = set == null ? cookie : set.split(";")[0];
  }
}
