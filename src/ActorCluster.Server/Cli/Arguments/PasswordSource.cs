using System.Text;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Arguments;

/// <summary>Reads a password from a file, the environment or a prompt. Other users of a machine can read command lines.</summary>
/// <param name="option">The option that names the file.</param>
/// <param name="variable">The environment variable.</param>
/// <param name="isNew">Whether the prompt asks twice.</param>
internal sealed class PasswordSource(string option, string variable, bool isNew = false)
{
    /// <summary>Refuses etcdctl's NAME:PASSWORD, without repeating it.</summary>
    public string NameAlone(string user) =>
        user.Length == 0 ? throw new FormatException("the user's name is empty")
        : user.Contains(':') ? throw new FormatException($"give the name alone; the password comes from {option}, ${variable} or a prompt")
        : user;

    /// <param name="user">Whose password it is.</param>
    /// <param name="file">Its first line is the password; "-" is standard input. Null if the option was not given.</param>
    /// <exception cref="FormatException">There is no password.</exception>
    public string Read(string user, string? file)
    {
        var password = file is not null ? FirstLineOf(file) : Environment.GetEnvironmentVariable(variable) ?? Ask(user);
        return password.Length > 0 ? password : throw new FormatException($"the password of {user} is empty");
    }

    private string FirstLineOf(string file)
    {
        try
        {
            return TextInput.ReadAll(file == "-" ? Stdio.OpenInput() : File.OpenRead(file)).Split('\r', '\n')[0];
        }
        catch (FormatException e)
        {
            throw new FormatException($"{option} {file}: save the file as UTF-8", e);
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            throw new FormatException($"{option} {file}: {e.Message}", e);
        }
    }

    private string Ask(string user)
    {
        if (!Stdio.IsInputTerminal)
        {
            throw new FormatException($"there is no terminal to ask for the password of {user}: give {option} or ${variable}");
        }

        var password = Prompt(isNew ? $"New password of {user}: " : $"Password of {user}: ");
        return !isNew || Prompt("Again: ") == password ? password : throw new FormatException("the two passwords differ");
    }

    private static string Prompt(string question)
    {
        Stdio.Error.Write(question);
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
            {
                typed.Length = Math.Max(0, typed.Length - 1);
            }
            else if (!char.IsControl(key.KeyChar))
            {
                typed.Append(key.KeyChar);
            }
        }

        Stdio.Error.WriteLine();
        return typed.ToString();
    }
}
