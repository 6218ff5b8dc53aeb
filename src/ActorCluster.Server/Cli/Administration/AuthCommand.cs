using System.CommandLine;
using ActorCluster.Client.Administration;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster auth enable|disable|status</c>, and what the commands for users and roles share.</summary>
internal static class AuthCommand
{
    public static Command Create() => new("auth", "Switches authentication on and off")
    {
        new Command("enable", "Requires a login from now on; the user root must exist, and gets the role root").Changes(async (auth, _) =>
        {
            await auth.EnableAsync();
            return "authentication is on";
        }),
        new Command("disable", "Lets every caller do everything; users and roles are kept").Changes(async (auth, _) =>
        {
            await auth.DisableAsync();
            return "authentication is off";
        }),
        new Command("status", "Says whether authentication is on").Shows(async (auth, _) =>
        {
            var status = await auth.GetStatusAsync();
            var line = $"authentication is {(status.IsEnabled ? "on" : "off")}";
            return new Printout(new { enabled = status.IsEnabled, revision = status.Revision }, line);
        }),
    };

    /// <summary>Has a command make a change, and print the line that tells of it.</summary>
    public static Command Changes(this Command command, Func<IAuthClient, ParseResult, Task<string>> change) =>
        command.Shows(async (auth, parsed) => Printout.Done(await change(auth, parsed)));

    public static Command Shows(this Command command, Func<IAuthClient, ParseResult, Task<Printout>> ask) =>
        command.Printing((client, parsed, cancellation) => ask(new AuthClient(client), parsed).WaitAsync(cancellation));
}
