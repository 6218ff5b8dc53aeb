using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;

namespace ActorCluster.Oidc;

/// <summary>Finds the audience, the caller and the roles in a token. A refusal is an <see cref="AccessRefusedException"/>.</summary>
internal sealed class TokenClaims(JsonElement payload)
{
    /// <summary>Cognito marks its access tokens with token_use, and names their recipient in client_id instead of aud.</summary>
    public string StandardAudienceClaim =>
        !payload.TryGetProperty("aud", out _) && ValuesOf("token_use").Contains("access") ? "client_id" : "aud";

    /// <summary>A service's token has no claims about a person, and Duende's has no subject either.</summary>
    public string UserBy(string claim)
    {
        var present = Array.Find([claim, "sub", "client_id"], each => ValuesOf(each).Any()) ?? claim;
        return ValuesOf(present).ToList() is [{ Length: <= AuthRules.MaxUserNameLength } user]
            ? PlainText.OneLine(user)
            : throw AccessRefusedException.InvalidProviderToken($"has no name in the claim '{present}' (auth.oidc.user-claim)");
    }

    /// <summary>Empty if the token has none of the claims.</summary>
    public string NameBy(IEnumerable<string> claims) => claims.SelectMany(ValuesOf).FirstOrDefault("");

    /// <summary>Scopes are one string with spaces (RFC 8693, section 4.2). Any other value may contain spaces.</summary>
    public IEnumerable<string> ValuesOf(string claim) => Find(payload, claim)
        .Select(TextOf)
        .SelectMany(text => claim is "scope" or "scp" ? text.Split(' ') : [text])
        .Where(text => text.Length > 0);

    /// <summary>The roles of all mappings that match. As for a local user, the default space is one of the roles.</summary>
    public HashSet<string> RolesBy(IEnumerable<ClaimMapping> mappings)
    {
        HashSet<string> roles = [];
        foreach (var mapping in mappings)
        {
            foreach (var value in ValuesOf(mapping.Claim).Where(each => mapping.Value is null || each == mapping.Value))
            {
                roles.UnionWith(mapping.Roles.Select(role => RoleOf(role, value)).OfType<string>());
                if (mapping.DefaultSpace is { } space)
                {
                    roles.Add(DefaultSpaceRoleOf(Fill(space, value)));
                }
            }
        }

        return roles.Count(SpaceRoles.NamesDefaultSpace) <= 1
            ? roles
            : throw AccessRefusedException.Denied("auth.oidc.mappings gives the token more than one default space");
    }

    private static string Fill(string template, string value) =>
        template.Replace(ClaimMapping.Placeholder, value, StringComparison.Ordinal);

    /// <summary>Only the settings can name a built-in role. A group that is called "root" at the provider gives nothing.</summary>
    private static string? RoleOf(string template, string value)
    {
        var role = Fill(template, value);
        return IsBuiltIn(role) && !IsBuiltIn(template) ? null : role;
    }

    private static bool IsBuiltIn(string role) =>
        role == AuthState.Root || SpaceRoles.NamesAdministrator(role) || SpaceRoles.NamesDefaultSpace(role);

    private static string DefaultSpaceRoleOf(string space) => Space.CheckName(space) is { } invalid
        ? throw AccessRefusedException.Denied($"auth.oidc.mappings gives the token an invalid default space: {invalid.Message}")
        : SpaceRoles.DefaultSpacePrefix + space;

    /// <summary>A dot leads into an object, as in <c>realm_access.roles</c>, or is part of a name, as in a URL.</summary>
    private static IEnumerable<JsonElement> Find(JsonElement parent, string path)
    {
        if (parent.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        if (parent.TryGetProperty(path, out var found))
        {
            return found.ValueKind == JsonValueKind.Array ? [.. found.EnumerateArray()] : [found];
        }

        return parent.EnumerateObject()
            .Where(child => path.StartsWith(child.Name + ".", StringComparison.Ordinal))
            .SelectMany(child => Find(child.Value, path[(child.Name.Length + 1)..]));
    }

    private static string TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
        _ => "",
    };
}
