using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Xunit;

namespace ActorCluster.MultiNode.Tests.ObjectStores;

/// <summary>The SDK loads an assembly for each of these logins by its name, so only the program's own folder shows a missing one.</summary>
public sealed class AwsLoginTests : IDisposable
{
    private const string Role = "arn:aws:iam::111111111111:role/archive";

    private readonly string _home = Directory.CreateTempSubdirectory("actorcluster-aws-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [TheoryNeeding("unix")]
    [Long]
    [InlineData(null, "AssumeRoleWithWebIdentity")]
    [InlineData("role", "AssumeRole")]
    [InlineData("sso", "Sso")]
    public async Task The_program_lists_a_bucket_with_the_key_of_its_login(string? profile, string key)
    {
        await using var aws = await AwsMock.StartAsync();
        var program = (string)AppContext.GetData("ActorCluster.Server.Program")!;
        var start = new ProcessStartInfo("dotnet", [program, "archive", "list", "s3://bucket/site"]);
        aws.Confine(start, _home);
        if (profile is null)
        {
            start.Environment["AWS_ROLE_ARN"] = Role;
            start.Environment["AWS_WEB_IDENTITY_TOKEN_FILE"] = Write("token", "made-up");
        }
        else
        {
            WriteProfiles($"{aws.Url}/start");
            start.Environment["AWS_PROFILE"] = profile;
        }

        var result = await Tool.RunAsync(start);

        Assert.True(aws.ListedBy.Count > 0, $"{result}");
        Assert.All(aws.ListedBy, signature => Assert.StartsWith($"{key}/", signature));
    }

    private void WriteProfiles(string portal)
    {
        Write(".aws/credentials", "[base]\naws_access_key_id=a\naws_secret_access_key=b\n");
        Write(".aws/config", $"""
            [profile role]
            role_arn={Role}
            source_profile=base
            [profile sso]
            sso_start_url={portal}
            sso_region=eu-west-1
            sso_account_id=111111111111
            sso_role_name=archive
            """);
        Write(
            $".aws/sso/cache/{Convert.ToHexStringLower(SHA1.HashData(Encoding.UTF8.GetBytes(portal)))}.json",
            $$"""{"startUrl":"{{portal}}","region":"eu-west-1","accessToken":"made-up","expiresAt":"2099-01-01T00:00:00Z"}""");
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_home, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
