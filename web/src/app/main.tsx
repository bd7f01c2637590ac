import { render } from "preact";
import { loadSession, server, session } from "../api/session";
import { Loaded, Overlays, route, useLoad } from "../kit";
import { Area } from "./area";
import { Shell } from "./shell";
import "./shell.css";

const loadSignIn = () => import("../signin/index");

function Entrance() {
  const user = session.value;
  const standsAlone = ["welcome", "device", "app"].includes(route.value.path[0] ?? "");
  if (standsAlone || !user || !server.value || user.must_change_password) return <Area load={loadSignIn} />;
  return <Shell key={user.arn} server={server.value} session={user} />;
}

function App() {
  const started = useLoad(() => loadSession().then(() => true), []);
  return (
    <>
      <Loaded of={started}>{() => <Entrance />}</Loaded>
      <Overlays />
    </>
  );
}

render(<App />, document.getElementById("app")!);
