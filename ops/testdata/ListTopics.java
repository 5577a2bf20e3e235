import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.utils.Utils;

/** Does what kafka-topics.sh --list --command-config does, for many files in one JVM. */
public class ListTopics {
    public static void main(String[] files) throws Exception {
        for (String file : files) {
            try (Admin admin = Admin.create(Utils.loadProps(file))) {
                System.out.println(file + " " + String.join(" ", new TreeSet<>(admin.listTopics().names().get())));
            } catch (Exception e) {
                System.out.println(file + " " + e + ": " + e.getCause());
            }
        }
    }
}
