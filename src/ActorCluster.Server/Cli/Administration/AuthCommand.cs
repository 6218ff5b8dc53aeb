using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Server.Cli.Security;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster auth enable|init|disable|status</c>, and what the commands for users and roles share.</summary>
internal static class AuthCommand
{
    public static Command Create() => new("auth", "Switches authentication on and off")
    {
        new Command("enable", "Requires a login from now on; the user root must exist, and gets the role root")
            .Changes((auth, _) => auth.EnableAsync(), _ => "authentication is on"),
        SecurityCommands.FirstLogin(),
        new Command("disable", "Lets every caller do everything; users and roles are kept")
            .Changes((auth, _) => auth.DisableAsync(), _ => "authentication is off"),
        new Command("status", "Says whether authentication is on").Shows(async (auth, _) =>
        {
            var status = await auth.GetStatusAsync();
            var line = $"authentication is {(status.IsEnabled ? "on" : "off")}";
            return new Printout(new { enabled = status.IsEnabled, revision = status.Revision }, line);
        }),
    };

    /// <summary>Has a command make a change, and print the line that tells of it.</summary>
    public static Command Changes(this Command command, Func<IAuthClient, ParseResult, Task> change, Func<ParseResult, string> done) =>
        command.Shows(async (auth, parsed) =>
        {
            await change(auth, parsed);
            return Printout.Done(done(parsed));
        });

    /// <summary>Has a command print names, a line each. In JSON they are the array <paramref name="field"/>.</summary>
    public static Command Lists(this Command command, string field, Func<IAuthClient, ParseResult, Task<IReadOnlyList<string>>> list) =>
        command.Shows(async (auth, parsed) => Printout.OfList(field, await list(auth, parsed)));

    public static Command Shows(this Command command, Func<IAuthClient, ParseResult, Task<Printout>> ask) =>
        command.Printing((client, parsed, cancellation) => ask(new AuthClient(client), parsed).WaitAsync(cancellation));
}
