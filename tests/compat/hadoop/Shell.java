// Runs each argument as a command of `hadoop fs`, all in one JVM.
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FsShell;
import org.apache.hadoop.util.ToolRunner;

public class Shell {
  public static void main(String[] commands) throws Exception {
    Configuration settings = new Configuration();
    settings.set("fs.s3a.endpoint", System.getenv("ENDPOINT"));
    settings.set("fs.s3a.endpoint.region", "us-east-1");
    settings.set("fs.s3a.path.style.access", "true");
    settings.set("fs.s3a.access.key", System.getenv("AWS_ACCESS_KEY_ID"));
    settings.set("fs.s3a.secret.key", System.getenv("AWS_SECRET_ACCESS_KEY"));
    settings.set("fs.s3a.multipart.size", "8M");
    settings.set("fs.s3a.multipart.threshold", "8M");
    settings.set("hadoop.tmp.dir", System.getenv("HOME"));
    for (String command : commands) {
      if (ToolRunner.run(new FsShell(settings), command.split(" ")) != 0) throw new IllegalStateException(command);
    }
    System.exit(0);
  }
}
