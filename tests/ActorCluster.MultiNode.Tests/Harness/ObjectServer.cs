using System.Net.Sockets;
using ActorCluster.Server.Nodes;
using Amazon.Runtime;
using Amazon.S3;
using Azure.Storage;
using Azure.Storage.Blobs;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>SeaweedFS or Azurite on free loopback ports, without telemetry, with one empty bucket or container.</summary>
internal sealed class ObjectServer : IAsyncDisposable
{
    public const string SeaweedFs = "weed";
    public const string Azurite = "azurite-blob";
    public const string Bucket = "archive";

    private const string Account = "test";
    private const string Secret = "dGVzdHRlc3R0ZXN0";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-store-");
    private readonly int _port = FreePorts.Take(1)[0];
    private readonly bool _isS3;
    private readonly ChildProgram _process;

    /// <summary>Replaces the machine's cloud settings, for this process and its children, so that no SDK looks for credentials.</summary>
    static ObjectServer()
    {
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(key => key.Split('_')[0] is "AWS" or "AZURE"))
        {
            Environment.SetEnvironmentVariable(name, null);
        }

        var noFile = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}");
        Environment.SetEnvironmentVariable("AWS_CONFIG_FILE", noFile);
        Environment.SetEnvironmentVariable("AWS_SHARED_CREDENTIALS_FILE", noFile);
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Environment.SetEnvironmentVariable("AWS_ACCESS_KEY_ID", Account);
        Environment.SetEnvironmentVariable("AWS_SECRET_ACCESS_KEY", Secret);
        Environment.SetEnvironmentVariable("AZURE_STORAGE_KEY", Secret);
        Environment.SetEnvironmentVariable("AZURITE_ACCOUNTS", $"{Account}:{Secret}");
    }

    private ObjectServer(string program)
    {
        _isS3 = program == SeaweedFs;
        var start = ForeignProgram.Command(program, _isS3 ? SeaweedArguments() : AzuriteArguments());
        start.WorkingDirectory = _folder.FullName;
        _process = new(start);
    }

    public string Endpoint => $"http://127.0.0.1:{_port}";

    /// <summary>Only for Azurite.</summary>
    public string ConnectionString => $"AccountName={Account};AccountKey={Secret};BlobEndpoint={Endpoint}/{Account}";

    /// <inheritdoc cref="ConnectionString"/>
    public BlobContainerClient Container => new(new Uri(LocationOf(Bucket)), new StorageSharedKeyCredential(Account, Secret));

    public static async Task<ObjectServer> StartAsync(string program)
    {
        var server = new ObjectServer(program);
        try
        {
            await Eventually.HoldsAsync($"{program} listens", server.ListensAsync);
            await (server._isS3 ? server.CreateBucketAsync() : server.Container.CreateAsync());
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>A bucket at a test's own mock. Calling this has replaced the machine's cloud settings.</summary>
    public static string MockLocation(string endpoint) => $"s3://{Bucket}?endpoint={endpoint}";

    /// <param name="path">A bucket or container, and any prefix.</param>
    public string LocationOf(string path) => _isS3 ? $"s3://{path}?endpoint={Endpoint}" : $"{Endpoint}/{Account}/{path}";

    public Task KillAsync() => _process.KillAsync();

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private string[] AzuriteArguments() =>
        ["--blobHost", "127.0.0.1", "--blobPort", $"{_port}", "--location", ".", "--disableTelemetry", "--skipApiVersionCheck", "--silent"];

    private string[] SeaweedArguments()
    {
        string[] ports =
            ["master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"];
        return
        [
            "-logdir=.", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
            "-master.volumeSizeLimitMB=256", "-volume.max=100", "-s3", $"-s3.port={_port}", "-s3.port.iceberg=0",
            "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
            .. ports.Zip(FreePorts.Take(ports.Length), (name, port) => $"-{name}={port}"),
        ];
    }

    private async Task<bool> ListensAsync()
    {
        _process.AssertRuns();
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync("127.0.0.1", _port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>SeaweedFS listens before it has a volume, so this also waits for a first write.</summary>
    private async Task CreateBucketAsync()
    {
        var config = new AmazonS3Config { ServiceURL = Endpoint, AuthenticationRegion = "us-east-1", ForcePathStyle = true };
        config.MaxErrorRetry = 10;
        using var client = new AmazonS3Client(new BasicAWSCredentials(Account, Secret), config);
        await client.PutBucketAsync(Bucket);
        await client.PutObjectAsync(new() { BucketName = Bucket, Key = "first", ContentBody = "1", UseChunkEncoding = false });
        await client.DeleteObjectAsync(Bucket, "first");
    }
}
