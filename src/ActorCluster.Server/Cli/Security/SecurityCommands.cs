using System.CommandLine;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Security;

/// <summary><c>actorcluster certificates</c> and <c>auth init</c>, for a cluster that exists.</summary>
internal static class SecurityCommands
{
    public static Command Certificates() =>
        new Command("certificates", "Gives each member in the settings new certificates in tls.folder: to renew them, or for a new member")
            .WithNodeFile().Running((parsed, _) =>
            {
                var settings = NodeFile.Read(parsed, data: null) ?? throw new FormatException("give the nodes' --config");
                var folder = settings.Tls.Folder ?? throw new FormatException("set actorcluster.tls.folder to the certificates' folder");
                MemberCertificates.Issue(settings, folder, TimeProvider.System.GetUtcNow()).ForEach(Stdio.Out.WriteLine);
                return Task.FromResult(ExitCodes.Ok);
            });

    public static Command FirstLogin()
    {
        var data = new Option<DirectoryInfo>("--data") { Description = "The data directory of one member", Required = true };
        const string Purpose = "Turns authentication on from a member's machine, for nodes that ask for logins before root exists";
        return new Command("init", Purpose) { data.AcceptExistingOnly() }.Running(async (parsed, cancellation) =>
        {
            var root = await RootLogin.ChooseAsync(settings: null, cancellation);
            await Stdio.Out.WriteLineAsync(root.SaveIn(parsed.GetValue(data)!.FullName));
            await Stdio.Out.WriteLineAsync("If authentication is on already, root keeps its password instead.");
            return ExitCodes.Ok;
        });
    }
}
