/**
 * Loads a package from the Serverless Framework's installation, because none may be installed next to these files.
 * @param {string} name
 */
module.exports = (name) => {
  if (require.main === undefined) throw new Error(`${name} is available only inside the Serverless Framework`);
  return require.main.require(name);
};
