using System.CommandLine;
using ActorCluster.Client.Tls;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>The options by which a command secures its connections and says who runs it.</summary>
internal sealed class CredentialOptions
{
    private const string CaVariable = "ACTORCLUSTER_CACERT";
    private const string CertVariable = "ACTORCLUSTER_CERT";
    private const string KeyVariable = "ACTORCLUSTER_KEY";
    private const string TokenVariable = "ACTORCLUSTER_TOKEN";

    private readonly Option<string?> _authorities = Of("--cacert", "FILE", "Use TLS, and trust the authorities in this file", CaVariable);
    private readonly Option<string?> _certificate = Of("--cert", "FILE", "Use TLS, and show this client certificate", CertVariable);
    private readonly Option<string?> _key = Of("--cert-key", "FILE", "The private key of --cert", KeyVariable);
    private readonly Option<string?> _user = Of("--user", "NAME", "Log in as this user", Credentials.UserVariable);
    private readonly Option<string?> _passwordFile = Of(
        "--password-file", "FILE", "Read the password of --user from this file", $"{Credentials.PasswordVariable}, else a prompt");

    private readonly Option<string?> _tokenFile = Of(
        "--token-file", "FILE", "Log in with the access token in this file", $"{TokenVariable}, which holds the token itself");

    /// <summary>Adds the options to a command, which may have a <c>--key</c> of another meaning.</summary>
    public CredentialOptions(Command command)
    {
        if (command.Options.All(option => option.Name != "--key"))
        {
            _key.Aliases.Add("--key");
        }

        Array.ForEach([_authorities, _certificate, _key, _user, _passwordFile, _tokenFile], command.Options.Add);
    }

    /// <param name="parsed">The command line.</param>
    /// <param name="otherwise">Used if the command line and the environment name no PEM file.</param>
    /// <exception cref="FormatException">A file is wrong, or the password is missing.</exception>
    public Credentials Read(ParseResult parsed, TlsHandshakes? otherwise = null)
    {
        var files = new PemFiles(Value(_certificate, CertVariable), Value(_key, KeyVariable), Value(_authorities, CaVariable));
        var tls = Credentials.TlsOf(files) ?? otherwise;
        var file = parsed.GetValue(_passwordFile);
        if (TokenSourceOf(parsed) is { } getToken)
        {
            return Credentials.OfTokens(tls, getToken);
        }

        if (Value(_user, Credentials.UserVariable) is not { } user)
        {
            return file is null ? new Credentials(tls) : throw new FormatException("--password-file needs --user");
        }

        var source = new PasswordSource(_passwordFile.Name, Credentials.PasswordVariable);
        return new Credentials(tls, source.NameAlone(user), source.Read(user, file));

        string? Value(Option<string?> option, string variable) =>
            parsed.GetValue(option) ?? (Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value ? value : null);
    }

    /// <summary>An option wins over a variable. Of the two variables, the user's wins.</summary>
    private Func<CancellationToken, Task<string>>? TokenSourceOf(ParseResult parsed)
    {
        var namesUser = (parsed.GetValue(_user) ?? parsed.GetValue(_passwordFile)) is not null;
        if (parsed.GetValue(_tokenFile) is { } file)
        {
            return namesUser ? throw new FormatException("give either --token-file or --user") : AccessTokens.ReaderOf(file);
        }

        namesUser |= Environment.GetEnvironmentVariable(Credentials.UserVariable) is { Length: > 0 };
        return !namesUser && Environment.GetEnvironmentVariable(TokenVariable) is { Length: > 0 } token
            ? _ => Task.FromResult(token)
            : null;
    }

    private static Option<string?> Of(string name, string helpName, string description, string variable) =>
        new(name) { HelpName = helpName, Description = $"{description}. Default: ${variable}" };
}
