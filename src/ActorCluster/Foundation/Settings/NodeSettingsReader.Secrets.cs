namespace ActorCluster.Settings;

internal static partial class NodeSettingsReader
{
    private static Dictionary<string, SecretSource> ReadSecrets(SettingsReader secrets) =>
        secrets.Sections().ToDictionary(section => section.Name, section => ReadSecret(section.Reader));

    private static SecretSource ReadSecret(SettingsReader reader)
    {
        var (file, variable) = (reader.OptionalText("file") is null ? null : reader.FullPath("file"), reader.OptionalText("env"));
        if ((file is null) == (variable is null))
        {
            reader.Refuse("file", file, "must be given, or else env, but not both");
        }

        var texts = reader.Texts("urls");
        Uri[] urls = [.. texts.Select(HttpUrl).OfType<Uri>()];
        if (urls.Length == 0 || urls.Length < texts.Count)
        {
            reader.Refuse("urls", string.Join(", ", texts), "must list the http or https URLs, without a query, that may get the secret");
        }

        reader.RefuseUnknown(showsValues: false);
        return new SecretSource(file, variable, urls);

        static Uri? HttpUrl(string text) =>
            Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", Query: "" } ? url : null;
    }
}
