import "./base.css";
import "./controls.css";
import "./surfaces.css";

export * from "./button";
export * from "./dialog";
export * from "./form";
export * from "./format";
export * from "./icon";
export * from "./layout";
export * from "./load";
export * from "./menu";
export * from "./preferences";
export * from "./router";
export * from "./status";
export * from "./stored";
export * from "./table";
export { t as common } from "./texts";
export * from "./toast";
