package quorate.versions;

import com.hazelcast.config.FileSystemXmlConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.io.BufferedReader;
import java.io.InputStreamReader;

/**
 * A member of any Hazelcast release line. It reads fault commands from standard input, one per line, and exits when the
 * input ends.
 */
public final class Member {
  private Member() {}

  public static void main(String[] arguments) throws Exception {
    HazelcastInstance instance =
        Hazelcast.newHazelcastInstance(new FileSystemXmlConfig(arguments[0]));
    System.out.println("joined");
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      if (line.equals("stick")) {
        Stick.all(instance);
        System.out.println("stuck");
      }
      if (line.equals("stick one")) {
        // Since 4.0.
        Stick.class.getDeclaredMethod("one", HazelcastInstance.class).invoke(null, instance);
        System.out.println("one thread blocked");
      }
      if (line.equals("crawl")) {
        // Since 4.0.
        Class.forName("quorate.versions.Crawl")
            .getDeclaredMethod("begin", HazelcastInstance.class)
            .invoke(null, instance);
        System.out.println("crawls");
      }
      if (line.equals("use")) {
        instance.getMap("used").put("key", "value");
        System.out.println("used");
      }
      if (line.equals("load")) {
        instance.getMap("loaded").get("key");
        System.out.println("loaded");
      }
      if (line.matches("freeze|open|maps|pause")) {
        // Since 4.0.
        System.out.println(
            Class.forName("quorate.versions.Admin")
                .getDeclaredMethod(line, HazelcastInstance.class)
                .invoke(null, instance));
      }
      if (line.startsWith("embed ")) {
        // Since 4.0.
        Class.forName("quorate.versions.Embed")
            .getDeclaredMethod("run", HazelcastInstance.class, String.class, String[].class)
            .invoke(null, instance, arguments[0], line.split(" "));
        System.out.println("embedded");
      }
      if (line.startsWith("entries ")) {
        // Since 4.0.
        Class.forName("quorate.versions.Entries")
            .getDeclaredMethod("run", HazelcastInstance.class, String[].class)
            .invoke(null, instance, line.split(" "));
        System.out.println(line + " done");
      }
      if (line.equals("leave")) {
        instance.getLifecycleService().shutdown();
        System.out.println("left");
      }
    }
    Runtime.getRuntime().halt(0);
  }
}
