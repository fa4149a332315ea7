package quorate.lab;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.time.DayOfWeek;
import java.util.HashSet;
import java.util.List;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The shop's pages. Spring Security adds `/login` and `/logout`. */
@RestController
class ShopPages {
  /** The page after a login. */
  @GetMapping("/")
  String home(HttpSession session, CsrfToken token) {
    // Every JVM orders this set differently, so a map in OBJECT format returns other bytes than it was given.
    session.setAttribute("deliveryDays", new HashSet<>(List.of(DayOfWeek.values())));
    return "<input name=\"_csrf\" type=\"hidden\" value=\"" + token.getToken() + "\" />";
  }

  /** A public page, which creates no session. */
  @GetMapping("/about")
  String about() throws IOException {
    Database.ask();
    return "the lab's shop";
  }

  @GetMapping("/session")
  String cart(HttpSession session) throws IOException {
    Database.ask();
    return String.valueOf(session.getAttribute("cart"));
  }

  @PutMapping("/session")
  void changeCart(HttpSession session, @RequestBody String cart) throws IOException {
    Database.ask();
    session.setAttribute("cart", cart);
  }
}
