namespace ActorCluster.Settings;

/// <summary>How this node checks callers. Users and roles are in the log.</summary>
internal sealed record AuthSettings(TimeSpan TokenTtl, int BcryptCost, IReadOnlyList<string> TrustedOrigins, OidcSettings? Oidc = null)
{
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];
}

/// <content>The section <c>auth</c>.</content>
internal static partial class NodeSettingsReader
{
    private static AuthSettings ReadAuth(SettingsReader reader)
    {
        List<string> origins = [];
        foreach (var text in reader.Texts("trusted-origins"))
        {
            if (Uri.TryCreate(text, UriKind.Absolute, out var origin) && origin is { PathAndQuery: "/", Host.Length: > 0 })
            {
                origins.Add(origin.GetLeftPart(UriPartial.Authority));
            }
            else
            {
                reader.Refuse("trusted-origins", text, "must be origins without a path, such as https://shop.example.com");
            }
        }

        var hosts = reader.Texts("allowed-hosts");
        foreach (var host in hosts.Where(host => Uri.CheckHostName(host) == UriHostNameType.Unknown))
        {
            reader.Refuse("allowed-hosts", host, "must be host names without a port, such as shop.example.com");
        }

        return new(
            reader.Duration("token-ttl", TimeSpan.FromSeconds(1), TimeSpan.FromDays(365)),
            reader.Integer("bcrypt-cost", 4, 16),
            origins,
            reader.Section("oidc", OidcSettings.Read))
        {
            AllowedHosts = hosts,
        };
    }
}
