export { homeFolder, storageFolder } from "./home/home.ts";
