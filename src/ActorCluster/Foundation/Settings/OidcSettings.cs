using ActorCluster.Core.Spaces;

namespace ActorCluster.Settings;

/// <summary>The section <c>auth.oidc</c>.</summary>
internal sealed record OidcSettings(
    string Issuer,
    IReadOnlyList<string> Audiences,
    string UserClaim,
    IReadOnlyList<ClaimMapping> Mappings,
    TimeSpan RefreshKeysEvery,
    DashboardClient? Dashboard)
{
    /// <summary>Null for the standard claim.</summary>
    public string? AudienceClaim { get; init; }

    public IReadOnlyList<string> NameClaims { get; init; } = [];

    /// <returns>Null if the section names no provider.</returns>
    public static OidcSettings? Read(SettingsReader reader)
    {
        var requiresHttps = reader.Switch("require-https");
        var mappings = reader.Section("mappings");
        var settings = new OidcSettings(
            reader.OptionalText("issuer") ?? "",
            reader.OneOrMore("audience"),
            reader.Text("user-claim", "must name a claim", claim => claim.Length > 0),
            [.. mappings.Keys.Select(name => mappings.Section(name, ClaimMapping.Read))],
            reader.Duration("refresh-keys-every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            reader.Section("dashboard", DashboardClient.Read))
        {
            AudienceClaim = reader.OptionalText("audience-claim"),
            NameClaims = reader.OneOrMore("name-claims"),
        };
        if (settings.Issuer == "")
        {
            return null;
        }

        if (!Uri.TryCreate(settings.Issuer, UriKind.Absolute, out var url)
            || url is not { Scheme: "http" or "https", Query: "", Fragment: "", UserInfo: "" })
        {
            reader.Refuse("issuer", settings.Issuer, "must be a URL, such as https://login.example.com/realms/shop");
        }
        else if (requiresHttps && url is { Scheme: "http", IsLoopback: false })
        {
            reader.Refuse("issuer", settings.Issuer, "must begin with https://, unless require-https is off");
        }

        if (settings.Audiences.Count == 0 || settings.Audiences.Any(string.IsNullOrWhiteSpace))
        {
            reader.Refuse("audience", null, "must be the aud claim of the tokens that are meant for this cluster");
        }

        if (settings.Mappings.Count == 0)
        {
            reader.Refuse("mappings", null, "must give roles to tokens, such as admins { claim = groups, value = ops, roles = [root] }");
        }

        return settings;
    }
}

/// <summary>Gives roles and a default space to the tokens whose claim has a value. A null value matches any.</summary>
internal sealed record ClaimMapping(string Claim, string? Value, IReadOnlyList<string> Roles, string? DefaultSpace)
{
    /// <summary>Stands for the claim's value in a role or a space.</summary>
    public const string Placeholder = "{value}";

    private const string AnyValue = "*";

    public static ClaimMapping Read(SettingsReader reader)
    {
        var claim = reader.Text("claim", "must name a claim", text => text.Length > 0);
        var value = reader.Text("value", $"must be a value of the claim, or \"{AnyValue}\" for any", text => text.Length > 0);
        var roles = reader.OneOrMore("roles");
        var space = reader.OptionalText("default-space");
        if (roles.Count == 0 && space is null)
        {
            reader.Refuse("roles", null, "must name a role, unless default-space is set");
        }

        if (roles.Any(role => string.IsNullOrEmpty(role) || SpaceRoles.NamesDefaultSpace(role)))
        {
            reader.Refuse("roles", string.Join(", ", roles), "must be names of roles; default-space sets the default space");
        }

        if (space is not null && Space.CheckName(space.Replace(Placeholder, "a", StringComparison.Ordinal)) is { } invalid)
        {
            reader.Refuse("default-space", space, invalid.Message);
        }

        return new(claim, value == AnyValue ? null : value, roles, space);
    }
}

/// <summary>The dashboard's registration at the provider.</summary>
internal sealed record DashboardClient(string Id, string? Secret, string Scope, string? Parameters)
{
    public static DashboardClient? Read(SettingsReader reader)
    {
        var id = reader.OptionalText("client-id");
        var secret = reader.OptionalText("client-secret");
        var scope = reader.Text("scope", "must be scopes, separated by spaces", text => text.Length > 0);
        var parameters = reader.OptionalText("parameters");
        return id is null ? null : new(id, secret, scope, parameters);
    }

    /// <summary>Leaves out the secret.</summary>
    public override string ToString() => Id;
}
